import { text } from '../text';
import { call } from './client';
import type { BatchPinsResponse } from './schema';

const BATCH_SIZE = 500;

type BatchMethod = 'PinService/BatchDeletePins' | 'PinService/BatchRetryPins';

export interface BatchControl {
  signal?: AbortSignal;
  onProgress?: (done: number) => void;
}

/** Sends items in batches until it is stopped. A running batch is completed, so that the count is exact. */
export async function sendBatches(items: string[], send: (part: string[]) => Promise<BatchPinsResponse>, control: BatchControl = {}) {
  const done: string[] = [];
  const failed: { item: string; reason: string }[] = [];
  for (let start = 0; start < items.length && !control.signal?.aborted; start += BATCH_SIZE) {
    const part = items.slice(start, start + BATCH_SIZE);
    for (const [i, { cid, error }] of (await send(part)).results.entries()) {
      if (error) failed.push({ item: part[i] ?? cid, reason: error.message });
      else done.push(cid);
    }
    control.onProgress?.(start + part.length);
  }
  return { done, failed };
}

/** Throws the first error of a batch, if there is one. */
export function throwIfFailed({ done, failed }: Awaited<ReturnType<typeof sendBatches>>) {
  if (failed[0]) throw new Error(text.partlyFailed(failed.length, done.length + failed.length, failed[0].item, failed[0].reason));
}

/**
 * Unpins or retries pins, and returns the CIDs that it changed with the users who have lost content. A pin that is not found needs no
 * change any more. With an owner, an unpin removes only the pins of that user.
 */
export async function changePins(method: BatchMethod, all: string[], control?: BatchControl, owner?: string) {
  const gone = new Set<string>();
  const losers = new Set<string>();
  async function send(cids: string[]) {
    const { results } = await call(method, { cids, ...(owner ? { owner } : {}) });
    for (const loser of results.flatMap(({ owners }) => owners)) losers.add(loser);
    for (const { cid, error } of results) if (error?.status === 'NOT_FOUND') gone.add(cid);
    const succeed = (cid: string) => ({ cid, keepsMoreCopies: false, contentUnconfirmed: false, owners: [] });
    return { results: results.map((result) => (gone.has(result.cid) ? succeed(result.cid) : result)) };
  }
  const outcome = await sendBatches(all, send, control);
  throwIfFailed(outcome);
  return { changed: outcome.done.filter((cid) => !gone.has(cid)), losers: [...losers].sort() };
}
