import type { Peer } from '../api/schema';
import { StopJobButton } from '../overview/Jobs';
import { isFollower, mayManage, overview, peers } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { DrainDialog } from './DrainDialog';
import { FinishDrainButton } from './FinishDrainButton';
import { MaintenanceDialog } from './MaintenanceDialog';
import { findDrain, hasRetired, isDrained } from './peerState';
import { RemovePeerButton } from './RemovePeerButton';
import { StopCheckDialog } from './StopCheckDialog';

export function PeerActions({ peer: { id, state, draining, maintenanceEndTime } }: { peer: Peer }) {
  if (isFollower.value || peers.value.some(hasRetired)) return null;
  const maintenance = maintenanceEndTime ? (
    <StopJobButton type="JOB_TYPE_MAINTENANCE" peer={id}>
      {text.maintenance.stop}
    </StopJobButton>
  ) : (
    <Button onClick={() => openDialog(<MaintenanceDialog peer={id} />)}>{text.maintenance.open}</Button>
  );
  const drain = draining ? (
    <StopJobButton type="JOB_TYPE_DRAIN" peer={id}>
      {text.drain.stop}
    </StopJobButton>
  ) : (
    <Button onClick={() => openDialog(<DrainDialog peer={id} />)}>{text.drain.start}</Button>
  );
  return (
    <>
      <Button onClick={() => openDialog(<StopCheckDialog peer={id} />)}>{text.stopCheck.open}</Button>
      {mayManage.value && (isDrained(findDrain(id)) && !maintenanceEndTime ? <FinishDrainButton peer={id} /> : maintenance)}
      {mayManage.value && drain}
      {mayManage.value && overview.value?.consensus === 'raft' && state === 'PEER_STATE_UNREACHABLE' && <RemovePeerButton peer={id} />}
    </>
  );
}
