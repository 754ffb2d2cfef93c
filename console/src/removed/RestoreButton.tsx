import { Undo2 } from 'lucide';
import { call } from '../api/client';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { notify } from '../ui/Toast';

async function restore(cid: string) {
  const { contentUnconfirmed } = await call('RemovedPinService/RestorePin', { cid });
  notify(text.restore.done(1, contentUnconfirmed ? 1 : 0));
}

export const RestoreButton = ({ cid, kind }: { cid: string; kind?: 'primary' }) =>
  mayPin.value ? (
    <ActionButton kind={kind} icon={Undo2} attempt={text.attempts.restore} action={() => restore(cid)}>
      {text.restore.start}
    </ActionButton>
  ) : null;
