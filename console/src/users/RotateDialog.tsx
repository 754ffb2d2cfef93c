import { call } from '../api/client';
import type { Key } from '../api/schema';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { showSecret } from './SecretDialog';

export function RotateDialog({ old: { id, label, user }, isInUse }: { old: Key; isInUse: boolean }) {
  async function rotate() {
    const { key, secret } = await call('UserService/RotateKey', { id });
    showSecret({ key, secret, first: false, unprotectedPeers: [] }, isInUse);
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
