import { withPeerNames } from '../api/refusals';
import type { MoveReport } from '../api/schema';
import { peerName } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Notice } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { PinLink } from '../ui/values';

export const countMoves = (report: MoveReport) =>
  Number(report.queued) + Number(report.fetching) + Number(report.confirming) + Number(report.releasing);

/** A report of moves has no names. Until the name has arrived, the CID stands for it. */
const NamedPin = ({ cid }: { cid: string }) => <PinLink cid={cid} name={useCall('PinService/GetPin', cid !== '' && { cid }).data?.name} />;

export function BlockedMoves({ report, isRepair }: { report: MoveReport; isRepair?: boolean }) {
  if (report.blocked === '0') return null;
  const examples = report.pins.filter((move) => move.stage === 'MOVE_STAGE_BLOCKED').slice(0, 3);
  return (
    <Notice tone="warning">
      <b>{text.jobs.blocked(report.blocked, isRepair)}</b>
      {examples.map(({ cid, obstacle, obstacleType, obstaclePeer }) => (
        <p key={cid}>
          <NamedPin cid={cid} />:{' '}
          {text.jobs.obstacles[obstacleType]?.(peerName(obstaclePeer)) ?? <UserText>{withPeerNames(obstacle)}</UserText>}
        </p>
      ))}
    </Notice>
  );
}
