import { Undo2 } from 'lucide';
import { call } from '../api/client';
import { mayManage } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';

export const RestoreButton = ({ cid }: { cid: string }) =>
  mayManage.value ? (
    <ActionButton
      icon={Undo2}
      attempt={text.attempts.restore}
      action={() => call('RemovedPinService/RestorePin', { cid })}
      done={text.restore.done(1, 0)}
    >
      {text.restore.start}
    </ActionButton>
  ) : null;
