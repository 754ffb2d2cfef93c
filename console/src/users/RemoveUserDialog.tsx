import { useState } from 'preact/hooks';
import { call } from '../api/client';
import type { User } from '../api/schema';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox } from '../ui/fields';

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
