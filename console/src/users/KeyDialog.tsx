import { useState } from 'preact/hooks';
import { call } from '../api/client';
import { signIn, token } from '../api/session';
import { text } from '../text';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Select, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { SecretDialog } from './SecretDialog';

export function KeyDialog({ user, isFirst }: { user: string; isFirst: boolean }) {
  const [label, setLabel] = useState('');
  const [ttl, setTtl] = useState('');

  async function create() {
    const created = await call('UserService/CreateKey', { user, label, ttl: ttl || undefined });
    openDialog(<SecretDialog created={created} />);
    // The first key closes the API to this page too.
    if (created.first && !token.value) signIn(created.secret);
  }

  return (
    <FormDialog title={text.keys.createTitle(user)} attempt={text.attempts.createKey} confirm={text.keys.confirm} action={create}>
      {isFirst && <Notice tone="warning">{text.keys.first}</Notice>}
      <TextField label={text.keys.label} hint={text.keys.labelHint} value={label} onChange={setLabel} />
      <Select label={text.columns.expires} options={text.expiries} value={ttl} onChange={setTtl} />
    </FormDialog>
  );
}
