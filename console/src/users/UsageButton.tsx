import { Download } from 'lucide';
import { call } from '../api/client';
import type { User } from '../api/schema';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';

/** A valid name needs no quotes and is no formula, but an imported pinset can have any name. */
function toCell(name: string) {
  const cell = /^[A-Za-z0-9]/.test(name) ? name : `'${name}`;
  return /[,;"\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}

function toRow({ name, role, usedPins, usedBytes, limits, suspendTime }: User) {
  const figures = [usedPins, usedBytes, limits?.maxPins ?? 0, limits?.maxBytes ?? 0];
  return [toCell(name), text.users.roles[role] ?? text.users.removed, ...figures, !!suspendTime].join();
}

async function download() {
  const { users } = await call('UserService/ListUsage', {});
  const lines = ['user,role,pins,bytes,max_pins,max_bytes,suspended', ...users.map(toRow), ''];
  const href = URL.createObjectURL(new Blob([lines.join('\n')], { type: 'text/csv' }));
  Object.assign(document.createElement('a'), { href, download: 'usage.csv' }).click();
  URL.revokeObjectURL(href);
}

/** Saves the same file as `ipfs-cluster-ctl users usage` prints. */
export const UsageButton = () => (
  <ActionButton icon={Download} attempt={text.attempts.load} action={download}>
    {text.users.download}
  </ActionButton>
);
