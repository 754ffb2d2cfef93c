import { Undo2 } from 'lucide';
import { call } from '../api/client';
import { mayManage } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { notify } from '../ui/Toast';

async function restore(cid: string) {
  const { contentUnconfirmed } = await call('RemovedPinService/RestorePin', { cid });
  notify(text.restore.done(1, contentUnconfirmed ? 1 : 0));
}

export const RestoreButton = ({ cid }: { cid: string }) =>
  mayManage.value ? (
    <ActionButton icon={Undo2} attempt={text.attempts.restore} action={() => restore(cid)}>
      {text.restore.start}
    </ActionButton>
  ) : null;
