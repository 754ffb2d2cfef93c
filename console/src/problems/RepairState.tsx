import type { Overview, Problem } from '../api/schema';
import { isAway } from '../peers/peerState';
import { findPeer, isCountOutdated, overview, refusesChanges } from '../state/cluster';
import { text } from '../text';

function describe({ jobs, pins, peers, counts, minCopies, automaticRepair }: Overview, problem: Problem) {
  const words = text.problems.repair;
  if (jobs.some((job) => job.type === 'JOB_TYPE_REPAIR' && !job.automatic && !job.progress?.settled)) return words.ordered;
  if (findPeer(problem.peer?.id)?.maintenanceEndTime) return words.maintenance;
  if (pins?.degraded === '0' && pins.unavailable === '0' && !isCountOutdated.value)
    return pins.lastCopy === '0' ? words.unneeded : words.lastCopy;
  const fetching = Number(counts?.waiting ?? 0) + Number(counts?.pinning ?? 0);
  if (automaticRepair && fetching > 0) return words.copying(fetching);

  // Peers that each hold every pin have nothing to take over.
  const online = peers.filter((peer) => !isAway(peer));
  const all = Number(pins?.healthy) + Number(pins?.misplaced) + Number(pins?.degraded);
  const holdsAll = pins?.unavailable === '0' && online.every((peer) => Number(peer.counts?.copies) >= all);
  if (holdsAll && (minCopies < 0 || minCopies > online.length)) return words.noSpare;
  return automaticRepair ? words.waiting : words.off;
}

function adviseDismissal({ consensus }: Overview, { type, severity, peer }: Problem) {
  if (type !== 'PROBLEM_TYPE_PEER_AWAY' || severity !== 'VERDICT_CRITICAL') return '';
  if (consensus === 'raft') return text.problems.repair.remove;
  return findPeer(peer?.id)?.draining ? '' : text.problems.repair.drain;
}

/** Says whether the copies of an offline peer are being replaced, and if not, why. It also tells how to dismiss a dead machine. */
export function RepairState({ problem }: { problem: Problem }) {
  const cluster = overview.value;
  if (!cluster || cluster.follower) return null;
  if (refusesChanges(cluster)) return <small>{text.problems.repair.refused}</small>;
  return (
    <small>
      <span>{describe(cluster, problem)}</span> {adviseDismissal(cluster, problem)}
    </small>
  );
}
