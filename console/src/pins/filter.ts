import { signal } from '@preact/signals';
import type { RequestOf } from '../api/client';
import type { PinCopyState, PinStatus } from '../api/schema';

export type PinFilter = RequestOf<'PinService/ListPins'>;

const STATES = new Map<string, PinCopyState[]>([
  ['pinned', ['PIN_COPY_STATE_PINNED', 'PIN_COPY_STATE_RETAINED']],
  ['pinning', ['PIN_COPY_STATE_PINNING']],
  ['waiting', ['PIN_COPY_STATE_QUEUED']],
  ['failed', ['PIN_COPY_STATE_FAILED', 'PIN_COPY_STATE_DAMAGED']],
  ['away', ['PIN_COPY_STATE_UNREACHABLE']],
]);

const ORDERS = new Map<string, PinFilter>([
  ['newest', { order: 'PIN_ORDER_NEWEST' }],
  ['oldest', { order: 'PIN_ORDER_OLDEST' }],
  ['name', { order: 'PIN_ORDER_NAME' }],
  ['name-desc', { order: 'PIN_ORDER_NAME', reverse: true }],
  ['expiry', { order: 'PIN_ORDER_EXPIRY' }],
  ['expiry-desc', { order: 'PIN_ORDER_EXPIRY', reverse: true }],
  ['cid', { order: 'PIN_ORDER_CID' }],
  ['cid-desc', { order: 'PIN_ORDER_CID', reverse: true }],
]);

export type Rank = (status: PinStatus) => number;

// Sizes and copies are not part of the pinset, so the peer has no index for them and the page sorts by itself.
const RANKS = new Map<string, Rank>([
  ['size', (status) => Number(status.sizeBytes)],
  ['size-desc', (status) => -Number(status.sizeBytes)],
  ['copies', (status) => status.goodCopies],
  ['copies-desc', (status) => -status.goodCopies],
]);

/** Returns the order that the URL selects. A search is several times faster unsorted. */
export const getOrder = ({ order, query, status }: Record<string, string>) => order ?? (query || status ? 'any' : 'newest');

/** Returns the sort key for an order that the page has to make by itself. */
export const getRank = (order: string) => RANKS.get(order);

/** Returns whether the list has the content of sites. A list of faults or of one peer's pins has it, so that it misses no copy. */
export const showsSites = ({ sites, status, peer }: Record<string, string>) => (sites ? sites === 'show' : Boolean(status || peer));

/** Returns whether the list has the old versions of folders, by the same rule. */
export const showsVersions = ({ versions, status, peer }: Record<string, string>) =>
  versions ? versions === 'show' : Boolean(status || peer);

/** Returns whether the text of the search field can be a part of a file's name, and no filter asks for certain copies. */
export const searchesFiles = ({ query = '', status, peer }: Record<string, string>) => /^[^/]{1,255}$/.test(query) && !status && !peer;

/** Whether the search for files has results, which then are the answer of a page without matching pins. */
export const hasFoundFiles = signal(false);

export function toFilter(parameters: Record<string, string>): PinFilter {
  const { query = '', status = '', peer, owner } = parameters;
  return {
    query,
    ...ORDERS.get(getOrder(parameters)),
    peer,
    owner,
    omitSiteContent: !showsSites(parameters),
    omitOldVersions: !showsVersions(parameters),
    states: STATES.get(status),
    health: status === 'degraded' ? ['PIN_HEALTH_DEGRADED', 'PIN_HEALTH_UNAVAILABLE', 'PIN_HEALTH_UNFETCHED'] : undefined,
  };
}
