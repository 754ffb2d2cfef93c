import { LogOut } from 'lucide';
import { signOut, token } from '../api/session';
import { links } from '../links';
import { mayPin, settings } from '../state/cluster';
import { shortcuts, theme } from '../state/preferences';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { closeDialog, InfoDialog } from '../ui/Dialog';
import { Checkbox, Select } from '../ui/fields';
import { sections } from './Navigation';

export function AccountDialog() {
  const { user = '', role = '' } = settings.value?.caller ?? {};
  const hasKey = useCall('UserService/GetCaller', {}).data?.key !== undefined;
  const keys = [
    ['/', text.account.search],
    ...(mayPin.value ? [['a', text.add.title]] : []),
    ['?', text.account.help],
    ...sections.value.map(({ title }, i) => [String(i + 1), title]),
  ];
  return (
    <InfoDialog title={text.account.title}>
      <Select
        label={text.account.theme}
        options={text.account.themes}
        value={theme.value}
        onChange={(value) => {
          theme.value = value;
        }}
      />
      <Checkbox
        label={text.account.shortcuts}
        value={shortcuts.value === 'on'}
        onChange={(isOn) => {
          shortcuts.value = isOn ? 'on' : 'off';
        }}
      />
      <ul class="keys">
        {keys.map(([key, title]) => (
          <li key={key}>
            <kbd>{key}</kbd> {title}
          </li>
        ))}
      </ul>
      <div class="row apart">
        <p>{user ? text.account.signedIn(user, role) : text.users.open}</p>
        {hasKey && (
          <a class="button" href={links.ownKeys} onClick={closeDialog}>
            {text.keys.own}
          </a>
        )}
        {token.value && (
          <Button icon={LogOut} onClick={signOut}>
            {text.account.signOut}
          </Button>
        )}
      </div>
    </InfoDialog>
  );
}
