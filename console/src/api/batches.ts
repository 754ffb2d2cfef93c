import { text } from '../text';
import { call } from './client';
import type { BatchPinsResponse } from './schema';

const BATCH_SIZE = 500;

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

/** Unpins or retries pins, and returns their number. Pins that have gone meanwhile need neither. */
export async function changePins(method: 'BatchDeletePins' | 'BatchRetryPins', all: string[], control?: BatchControl) {
  const send = async (cids: string[]) => {
    const { results } = await call(`PinService/${method}`, { cids });
    return { results: results.map((result) => (result.error?.status === 'NOT_FOUND' ? { cid: result.cid } : result)) };
  };
  const { done, failed } = await sendBatches(all, send, control);
  if (failed[0]) throw new Error(text.partlyFailed(failed.length, all.length, failed[0].item, failed[0].reason));
  return done.length;
}
