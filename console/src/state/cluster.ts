import { batch, computed, effect, signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import { call } from '../api/client';
import { peerNames } from '../api/refusals';
import type { Overview } from '../api/schema';
import { needsSignIn, token } from '../api/session';
import { shortId } from '../format';
import { isActive, isLocked, poll, revision } from './polling';

const TIMEOUT = 15_000;

/** The caller and the peer's settings, which come before the figures. */
export const settings = signal<Overview | undefined>(undefined);
export const overview = signal<Overview | undefined>(undefined);
export const connectionError = signal<Error | undefined>(undefined);

export const role = computed(() => settings.value?.caller?.role);
export const isFollower = computed(() => settings.value?.follower === true);
export const seesCluster = computed(() => role.value !== 'pin');
export const mayPin = computed(() => !isFollower.value && (role.value === 'admin' || role.value === 'pin'));
export const mayManage = computed(() => !isFollower.value && role.value === 'admin');
export const peers = computed(() => overview.value?.peers ?? []);

/** Whether the counts of healthy and degraded pins may no longer be true. */
export const isCountOutdated = computed(() => connectionError.value !== undefined || overview.value?.countOutdated === true);

export const findPeer = (id = '') => peers.value.find((peer) => peer.id === id);
export const peerName = (id = '', known = '') => known || findPeer(id)?.name || peerNames.get(id) || shortId(id);
export const peerColor = (id: string) =>
  `--series-${
    Math.max(
      0,
      peers.value.findIndex((peer) => peer.id === id),
    ) % 8
  }`;

let clockOffset = 0;

/** Returns the peer's time: ages and expiries must not depend on the browser's clock. */
export const now = () => Date.now() + clockOffset;
export const secondsSince = (time: string) => Math.max(0, now() - Date.parse(time)) / 1000;

function lock() {
  batch(() => {
    isLocked.value = true;
    overview.value = undefined;
  });
}

async function load(cancel: AbortSignal) {
  const brief = !settings.value;
  const next = await call('OverviewService/GetOverview', { brief }, AbortSignal.any([cancel, AbortSignal.timeout(TIMEOUT)]));
  const user = settings.value?.caller?.user;
  // Only a new page is sure to have nothing that the last caller has loaded or typed. The first key turns an anonymous caller into a user.
  if (!brief && (role.value !== next.caller?.role || (user && user !== next.caller?.user))) {
    lock();
    return location.reload();
  }
  for (const { id, name } of next.peers) peerNames.set(id, name || (peerNames.get(id) ?? ''));
  if (next.createTime) clockOffset = Date.parse(next.createTime) - Date.now();
  batch(() => {
    settings.value = next;
    isLocked.value = false;
    connectionError.value = undefined;
    overview.value = brief || !seesCluster.value ? undefined : next;
  });
  if (brief && seesCluster.value) await load(cancel);
}

export function watchOverview() {
  effect(() => {
    if (needsSignIn.value) lock();
  });
  effect(() => {
    void [revision.value, token.value];
    if (!isActive.value) return;
    return poll(
      load,
      (error) => {
        connectionError.value = toError(error);
      },
      seesCluster.value ? 2000 : 10_000,
    );
  });
}

/** Returns whether a Raft cluster has lost its majority. */
export const refusesChanges = ({ problems }: Overview) => problems.some(({ type }) => type === 'PROBLEM_TYPE_NO_MAJORITY');
