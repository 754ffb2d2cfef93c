import { settings } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Page } from '../ui/layout';
import { KeyTable, UnknownUses } from './KeyTable';

export function OwnKeysPage() {
  const keys = useCall('UserService/ListKeys', { user: settings.value?.caller?.user }, 15_000);
  return (
    <Page title={text.keys.own}>
      <p class="muted">{text.keys.ownMeaning}</p>
      <div class="card">
        <Loaded query={keys}>{(data) => <KeyTable keys={data.keys} />}</Loaded>
        <UnknownUses peers={keys.data?.unansweredPeers} />
      </div>
    </Page>
  );
}
