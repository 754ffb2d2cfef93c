import { Undo2 } from 'lucide';
import { sendBatches, throwIfFailed } from '../api/batches';
import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { mayManage } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { notify } from '../ui/Toast';
import { restorePins } from './restorePins';

interface Props {
  cids: string[];
  /** The pins as they were. A user pins the content again with these options, which needs no record of the removal. */
  known: ReadonlyMap<string, Pin>;
  /** The user whose pins alone an administrator has removed. */
  owner?: string;
  onDone?: () => void;
}

async function pinAgain(cids: string[], known: Props['known']) {
  const toRequest = (cid: string) => {
    const { name, metadata, minCopies, maxCopies, expireTime, origins, maxDepth } = known.get(cid) ?? {};
    return { cid, options: { name, metadata, minCopies, maxCopies, expireTime, origins, direct: maxDepth === 0 } };
  };
  throwIfFailed(await sendBatches(cids, (part) => call('PinService/BatchCreatePins', { requests: part.map(toRequest) })));
  notify(text.restore.repinned(cids.length));
}

/** Takes back an unpin that was just made. */
export function UndoButton({ cids, known, owner, onDone }: Props) {
  if (cids.length === 0 || !(mayManage.value || cids.every((cid) => known.has(cid)))) return null;
  const undo = () => (mayManage.value ? restorePins(cids.map((cid) => ({ cid, owner }))) : pinAgain(cids, known)).finally(onDone);
  return (
    <ActionButton icon={Undo2} attempt={text.attempts.restore} action={undo}>
      {text.restore.undo}
    </ActionButton>
  );
}
