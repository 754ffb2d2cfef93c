import type { RequestOf } from '../api/client';
import type { PinCopyState, PinOrder } from '../api/schema';

export type PinFilter = RequestOf<'PinService/ListPins'>;

const STATES = new Map<string, PinCopyState[]>([
  ['pinned', ['PIN_COPY_STATE_PINNED', 'PIN_COPY_STATE_RETAINED']],
  ['pinning', ['PIN_COPY_STATE_PINNING']],
  ['waiting', ['PIN_COPY_STATE_QUEUED']],
  ['failed', ['PIN_COPY_STATE_FAILED', 'PIN_COPY_STATE_DAMAGED']],
  ['away', ['PIN_COPY_STATE_UNREACHABLE']],
]);

const ORDERS = new Map<string, PinOrder>([
  ['newest', 'PIN_ORDER_NEWEST'],
  ['oldest', 'PIN_ORDER_OLDEST'],
  ['name', 'PIN_ORDER_NAME'],
  ['expiry', 'PIN_ORDER_EXPIRY'],
]);

/** Returns the order that the URL selects. A search is several times faster unsorted. */
export const getOrder = ({ order, query, status }: Record<string, string>) => order ?? (query || status ? 'any' : 'newest');

export function toFilter(parameters: Record<string, string>): PinFilter {
  const { query = '', status = '', peer, owner } = parameters;
  const search = query.endsWith('*') ? { namePrefix: query.slice(0, -1) } : { query };
  return { ...search, peer, owner, states: STATES.get(status), order: ORDERS.get(getOrder(parameters)) };
}
