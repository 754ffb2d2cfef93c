import { useState } from 'preact/hooks';
import { call } from '../api/client';
import type { User } from '../api/schema';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox } from '../ui/fields';

/** Removes the pins that a removed user has left. */
export const UnpinKeptDialog = ({ user: { name, usedPins } }: { user: User }) => (
  <FormDialog
    isDangerous
    title={text.users.unpinKeptTitle(name)}
    attempt={text.attempts.unpin}
    confirm={text.users.unpinKept}
    action={() => call('UserService/DeleteUser', { name, unpin: true })}
  >
    <p>{text.users.unpinKeptMeaning(usedPins)}</p>
  </FormDialog>
);

export function RemoveUserDialog({ user: { name, usedPins } }: { user: User }) {
  const [unpin, setUnpin] = useState(false);
  return (
    <FormDialog
      isDangerous
      title={text.users.removeTitle(name)}
      attempt={text.attempts.remove}
      confirm={text.users.remove}
      action={() => call('UserService/DeleteUser', { name, unpin, keepPins: !unpin })}
    >
      <p>{text.users.removeMeaning}</p>
      {usedPins !== '0' && <Checkbox label={text.users.alsoUnpin(usedPins)} value={unpin} onChange={setUnpin} />}
    </FormDialog>
  );
}
