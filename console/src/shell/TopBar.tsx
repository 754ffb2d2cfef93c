import { CircleUser, Plus } from 'lucide';
import { clockWithSeconds } from '../format';
import { links } from '../links';
import { connectionError, mayPin, settings } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Icon } from '../ui/Icon';
import { UserText } from '../ui/UserText';
import { AccountDialog } from './AccountDialog';
import { SearchField } from './SearchField';

export function TopBar() {
  const time = clockWithSeconds(settings.value?.createTime ?? 0);
  return (
    <header class="top-bar">
      <SearchField />
      <small class={`age ${connectionError.value ? 'bad' : 'good'}`}>
        {connectionError.value ? text.connection.stale(time) : text.connection.live(time)}
      </small>
      <Button kind="quiet" icon={CircleUser} onClick={() => openDialog(<AccountDialog />)}>
        <UserText>{settings.value?.caller?.user || text.account.title}</UserText>
      </Button>
      {mayPin.value && (
        <a class="button primary" href={links.add()}>
          <Icon shape={Plus} />
          {text.add.title}
        </a>
      )}
    </header>
  );
}
