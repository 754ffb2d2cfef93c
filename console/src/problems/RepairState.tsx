import type { Overview, Problem } from '../api/schema';
import { isAway } from '../peers/peerState';
import { findPeer, isCountOutdated, overview } from '../state/cluster';
import { text } from '../text';

function describe({ jobs, pins, peers, counts, minCopies, automaticRepair }: Overview, problem: Problem) {
  const words = text.problems.repair;
  if (jobs.some((job) => job.type === 'JOB_TYPE_REPAIR' && !job.progress?.settled)) return words.ordered;
  if (findPeer(problem.peer?.id)?.maintenanceEndTime) return words.maintenance;
  if (pins?.degraded === '0' && pins.unavailable === '0' && !isCountOutdated.value) return words.unneeded;
  const fetching = Number(counts?.waiting ?? 0) + Number(counts?.pinning ?? 0);
  if (automaticRepair && fetching > 0) return words.copying(fetching);

  // Peers that each hold every pin have nothing to take over.
  const online = peers.filter((peer) => !isAway(peer));
  const all = Number(pins?.healthy) + Number(pins?.misplaced) + Number(pins?.degraded);
  const holdsAll = pins?.unavailable === '0' && online.every((peer) => Number(peer.counts?.copies) >= all);
  if (holdsAll && (minCopies < 0 || minCopies > online.length)) return words.noSpare;
  return automaticRepair ? words.waiting : words.off;
}

/** Says whether the copies of an offline peer are being replaced, and if not, why. */
export const RepairState = ({ problem }: { problem: Problem }) =>
  overview.value && !overview.value.follower ? <small>{describe(overview.value, problem)}</small> : null;
