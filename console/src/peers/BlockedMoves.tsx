import type { MoveReport } from '../api/schema';
import { text } from '../text';
import { Notice } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { PinLink } from '../ui/values';

export const countMoves = (report: MoveReport) =>
  Number(report.queued) + Number(report.fetching) + Number(report.confirming) + Number(report.releasing);

export function BlockedMoves({ report }: { report: MoveReport }) {
  if (report.blocked === '0') return null;
  const examples = report.pins.filter((move) => move.stage === 'MOVE_STAGE_BLOCKED').slice(0, 3);
  return (
    <Notice tone="warning">
      <b>{text.jobs.blocked(report.blocked)}</b>
      {examples.map(({ cid, obstacle }) => (
        <p key={cid}>
          <PinLink cid={cid} />: <UserText>{obstacle}</UserText>
        </p>
      ))}
    </Notice>
  );
}
