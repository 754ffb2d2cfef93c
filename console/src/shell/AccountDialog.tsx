import { LogOut } from 'lucide';
import { useEffect } from 'preact/hooks';
import { signOut, token } from '../api/session';
import { links } from '../links';
import { mayPin, settings } from '../state/cluster';
import { shortcuts, theme } from '../state/preferences';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { closeDialog, InfoDialog, openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, Select } from '../ui/fields';
import { askOtherTabs, isWorkingElsewhere } from '../work/unfinished';
import { isWorking } from '../work/work';
import { sections } from './Navigation';

function confirmSignOut() {
  if (!isWorking() && !isWorkingElsewhere.value) return signOut();
  const words = text.account;
  openDialog(
    <FormDialog isDangerous title={words.signOutTitle} attempt={words.signOut} confirm={words.signOut} action={async () => signOut()}>
      <p>{words.breaksOff(!isWorking())}</p>
    </FormDialog>,
  );
}

export function AccountDialog() {
  // Signing out ends the session in all tabs.
  useEffect(askOtherTabs, []);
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
          <Button icon={LogOut} onClick={confirmSignOut}>
            {text.account.signOut}
          </Button>
        )}
      </div>
    </InfoDialog>
  );
}
