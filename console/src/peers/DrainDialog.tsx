import { call } from '../api/client';
import { peerName, peers } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Loaded } from '../ui/Loaded';
import { BlockedMoves, countMoves } from './BlockedMoves';
import { freeBytes, isAway } from './peerState';

export function DrainDialog({ peer }: { peer: string }) {
  const plan = useCall('JobService/GetDrain', { peer });
  const free = peers.value
    .filter((other) => other.id !== peer && !other.draining && !isAway(other))
    .reduce((sum, other) => sum + freeBytes(other), 0);
  return (
    <FormDialog
      title={text.drain.title(peerName(peer))}
      attempt={text.attempts.drain}
      confirm={text.drain.start}
      isBlocked={!plan.data}
      action={() => call('JobService/StartDrain', { peer })}
    >
      <Loaded query={plan}>
        {(report) => (
          <>
            <p>{text.drain.plan(countMoves(report), report.remainingBytes, free)}</p>
            <BlockedMoves report={report} />
          </>
        )}
      </Loaded>
    </FormDialog>
  );
}
