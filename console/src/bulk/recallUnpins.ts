import { type Answered, type Item, toBatch } from '../api/batches';
import { call } from '../api/client';
import type { PinResult } from '../api/schema';

/** Returns whether only other parties keep a content that the administrator has shared with them. */
async function isLeftToOthers(cid: string, { remaining, owners, sites, versionSites }: PinResult) {
  if (remaining) return false;
  return owners.length + sites.length + versionSites.length > 0 || !(await call('PinService/GetPin', { cid })).editable;
}

/**
 * Finds the unpins that have been made already. An administrator's unpin of shared content must never be made twice, also not by two
 * administrators: the first ends their own pin, and the second would end those of all users.
 */
export async function recallUnpins(part: Answered<Item>[], wasSent: boolean, isOwnOnly: (item: Answered<Item>) => boolean) {
  if (!wasSent && !part.some(isOwnOnly)) return [];
  const { results } = await call('PinService/BatchCheckUnpins', toBatch(part));
  async function recall(item: Answered<Item>, now?: PinResult): Promise<PinResult | undefined> {
    if (now?.error) return wasSent && now.error.status === 'NOT_FOUND' ? { ...item.result, remaining: undefined } : now;
    return now && isOwnOnly(item) && (await isLeftToOthers(item.cid, now)) ? { ...item.result, owners: [] } : undefined;
  }
  return Promise.all(part.map((item, i) => recall(item, results[i])));
}
