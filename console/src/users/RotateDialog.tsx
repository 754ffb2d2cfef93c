import { call } from '../api/client';
import type { Key } from '../api/schema';
import { signIn } from '../api/session';
import { text } from '../text';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { SecretDialog } from './SecretDialog';

export function RotateDialog({ old: { id, label, user }, isInUse }: { old: Key; isInUse: boolean }) {
  async function rotate() {
    const { key, secret } = await call('UserService/RotateKey', { id });
    if (isInUse) signIn(secret);
    openDialog(<SecretDialog created={{ key, secret, first: false, unprotectedPeers: [] }} />);
  }

  return (
    <FormDialog
      isDangerous
      title={text.keys.rotateTitle(label || id, user)}
      attempt={text.attempts.rotate}
      confirm={text.keys.rotate}
      action={rotate}
    >
      <p>{text.keys.rotateMeaning}</p>
    </FormDialog>
  );
}
