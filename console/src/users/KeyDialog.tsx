import { useState } from 'preact/hooks';
import { hasCause } from '../api/ApiError';
import { call } from '../api/client';
import { token } from '../api/session';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, Select, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { showSecret } from './SecretDialog';

export function KeyDialog({ user, isFirst }: { user: string; isFirst: boolean }) {
  const [label, setLabel] = useState('');
  const [ttl, setTtl] = useState('');
  // Undefined until the peer has asked for it.
  const [force, setForce] = useState<boolean>();

  async function create() {
    const created = await call('UserService/CreateKey', { user, label, ttl: ttl || undefined, force }).catch((error) => {
      if (hasCause(error, 'PEERS_MAY_STAY_OPEN')) setForce(false);
      throw error;
    });
    // The first key closes the API to this page too.
    showSecret(created, created.first && !token.value);
  }

  return (
    <FormDialog title={text.keys.createTitle(user)} attempt={text.attempts.createKey} confirm={text.keys.confirm} action={create}>
      {isFirst && <Notice tone="warning">{text.keys.first}</Notice>}
      <TextField label={text.keys.label} hint={text.keys.labelHint} value={label} onChange={setLabel} />
      <Select label={text.columns.expires} options={text.expiries} value={ttl} onChange={setTtl} />
      {force !== undefined && <Checkbox label={text.users.force} value={force} onChange={setForce} />}
    </FormDialog>
  );
}
