import { signal } from '@preact/signals';
import type { Job, JobProgress, Peer } from '../api/schema';
import { share } from '../format';
import { connectionError, overview, peerName, peers, secondsSince } from '../state/cluster';
import { text } from '../text';
import type { Tone } from '../ui/Status';

export const isAway = (peer: Peer) => peer.state === 'PEER_STATE_UNREACHABLE' || peer.state === 'PEER_STATE_IPFS_DOWN';
export const freeBytes = ({ space }: Peer) => (space ? Math.max(0, Number(space.capacityBytes) - Number(space.usedBytes)) : 0);

export function fullness(peer?: Peer) {
  if (!peer?.space) return 0;
  return freeBytes(peer) === 0 ? 1 : share(peer.space.usedBytes, peer.space.capacityBytes);
}

const weight = (peer: Peer) => (isAway(peer) ? 4 : 0) + (Number(peer.counts?.failed) > 0 ? 2 : 0) + Math.floor(fullness(peer) * 100) / 100;
export const worstFirst = (a: Peer, b: Peer) => weight(b) - weight(a);

export const findDrain = (peer: string) => overview.value?.jobs.find((job) => job.type === 'JOB_TYPE_DRAIN' && job.peer === peer);
export const isDrained = (job?: Job) => job?.type === 'JOB_TYPE_DRAIN' && job.progress?.settled && job.progress.blockedPins === '0';
export const isConfirming = (progress?: JobProgress) =>
  progress?.stage === 'MOVE_STAGE_CONFIRMING' || progress?.stage === 'MOVE_STAGE_RELEASING';
export const shareToCopy = ({ remainingPins, copiedPins, totalPins }: JobProgress) =>
  share(Number(remainingPins) - Number(copiedPins), totalPins);

/** The last peer that was removed through this page. Its drain is no longer listed when it stops. */
export const removedPeer = signal('');

/** Returns whether a peer serves this console, and has stopped because it was retired. */
export const hasRetired = ({ id, local }: Peer) =>
  local && connectionError.value !== undefined && (id === removedPeer.value || isDrained(findDrain(id)) === true);

/** Returns the names of the peers whose consoles can take the place of this one. */
export const listOtherConsoles = () =>
  peers.value.filter((peer) => !peer.local && peer.state === 'PEER_STATE_PRESENT').map(({ id }) => peerName(id));

export function describePeer(peer: Peer): [Tone, string] {
  const words = text.peers.states;
  if (connectionError.value) return ['neutral', hasRetired(peer) ? words.retired : text.unknown];
  const tone = peer.maintenanceEndTime ? 'warning' : 'bad';
  if (peer.state === 'PEER_STATE_UNREACHABLE') return [tone, words.away(peer.lastSeenTime ? secondsSince(peer.lastSeenTime) : 0)];
  if (peer.state === 'PEER_STATE_IPFS_DOWN') return [tone, words.ipfsDown];
  if (peer.state === 'PEER_STATE_REJECTING') return ['neutral', words.rejecting];
  if (peer.draining) {
    const progress = findDrain(peer.id)?.progress;
    if (progress?.settled) return progress.blockedPins === '0' ? ['neutral', words.drained] : ['warning', words.drainBlocked];
    return ['busy', isConfirming(progress) ? words.confirming : words.draining(progress ? shareToCopy(progress) : 1)];
  }
  if (peer.maintenanceEndTime) return ['busy', words.maintenance];
  if (fullness(peer) >= 0.9) return ['warning', fullness(peer) >= 1 ? words.full : words.nearlyFull];
  return ['good', words.online];
}
