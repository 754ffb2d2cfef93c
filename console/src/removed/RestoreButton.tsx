import { Undo2 } from 'lucide';
import type { Item } from '../api/batches';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import type { ButtonProps } from '../ui/Button';
import { restore } from './restore';

interface Props extends Pick<ButtonProps, 'kind'> {
  items: Item[];
  label?: string;
  onStart?: () => void;
}

export function RestoreButton({ items, kind, label = text.restore.start, onStart }: Props) {
  function run() {
    onStart?.();
    return restore(items);
  }
  return mayPin.value ? (
    <ActionButton kind={kind} icon={Undo2} isBlocked={items.length === 0} attempt={text.attempts.restore} action={run}>
      {label}
    </ActionButton>
  ) : null;
}
