import { useRef } from 'preact/hooks';
import type { PinStatus } from '../api/schema';
import { useCall } from '../state/useCall';

export const MAX_CIDS = 200;

/** Keeps the statuses of the given pins fresh. Those already known stay while the list scrolls. */
export function useStatuses(cids: string[]) {
  const query = useCall('PinService/BatchGetPinStatuses', { cids: cids.slice(0, MAX_CIDS) }, 4000);
  const known = useRef<PinStatus[]>([]);
  known.current = query.data?.statuses ?? known.current;
  return { ...query, byCid: new Map(known.current.map((status) => [status.cid, status])) };
}
