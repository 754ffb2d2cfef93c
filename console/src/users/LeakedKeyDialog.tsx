import { useState } from 'preact/hooks';
import { call } from '../api/client';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { TextField } from '../ui/fields';
import { Loaded } from '../ui/Loaded';

/** Shows whose key a secret is, and revokes it. The search field of the page cannot do that, because it puts its text into the URL. */
export function LeakedKeyDialog() {
  const [typed, setTyped] = useState('');
  const id = typed.trim();
  const found = useCall('UserService/ListKeys', id !== '' && { id });
  const key = found.data?.keys[0];
  return (
    <FormDialog
      isDangerous
      isBlocked={!key}
      title={text.keys.leaked}
      attempt={text.attempts.revoke}
      confirm={text.keys.revoke}
      action={() => call('UserService/RevokeKey', { id: key?.id })}
    >
      <TextField label={text.keys.key} hint={text.keys.leakedHint} value={typed} onChange={setTyped} />
      {id && <Loaded query={found}>{() => <p>{key ? text.keys.found(key.id, key.user, key.label) : text.keys.unknown}</p>}</Loaded>}
    </FormDialog>
  );
}
