import type { Item } from '../api/batches';
import type { Pin, RemovedPin } from '../api/schema';

export type Removal = RemovedPin & { pin: Pin };

/** Sharded content is restored through its root, which brings the parts back with it. */
export const isRoot = (removed: RemovedPin): removed is Removal =>
  removed.pin?.type === 'PIN_TYPE_DATA' || removed.pin?.type === 'PIN_TYPE_META';

/** Returns the pins that a removal stands for. Content that others have kept can only be restored for a named user. */
export function toItems({ pin: { cid, name, owner, owners }, stillPinned }: Removal): Item[] {
  return owner ? [{ cid, name, owner }] : stillPinned ? owners.map((user) => ({ cid, name, owner: user })) : [{ cid, name }];
}
