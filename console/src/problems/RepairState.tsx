import type { Overview, Problem } from '../api/schema';
import { date } from '../format';
import { findPeer, now, overview } from '../state/cluster';
import { text } from '../text';

const words = text.problems;

const describeEnd = (time?: string) => (time ? words.waitEnd(Math.max(0, Date.parse(time) - now()) / 1000, date(time)) : '');

function adviseDismissal({ consensus }: Overview, { type, severity, peer, repairs }: Problem) {
  if (type !== 'PROBLEM_TYPE_PEER_AWAY' || severity !== 'VERDICT_CRITICAL' || repairs[0]?.state === 'REPAIR_STATE_NO_MAJORITY') return '';
  if (consensus === 'raft') return words.dismissal.remove;
  return findPeer(peer?.id)?.draining ? '' : words.dismissal.drain;
}

/** Says what the repair of the copies of an offline peer does or waits for. It also tells how to dismiss a dead machine. */
export function RepairState({ problem }: { problem: Problem }) {
  const cluster = overview.value;
  if (!cluster || cluster.follower) return null;
  return (
    <>
      {problem.repairs.map(({ state, pins, waitEndTime }) => (
        <p key={state}>
          <small>{words.repairs[state]?.(pins, describeEnd(waitEndTime))}</small>
        </p>
      ))}
      <small>{adviseDismissal(cluster, problem)}</small>
    </>
  );
}
