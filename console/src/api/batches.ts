import { toError } from './ApiError';
import { untilAnswered } from './lostAnswers';
import type { BatchPinsResponse, PinError, PinResult } from './schema';

const BATCH_SIZE = 500;

/** A pin that an action is about. */
export interface Item {
  cid: string;
  name?: string;
  /** The user whose pin alone is meant. */
  owner?: string;
}

export type Answered<T> = T & { result: PinResult };
export type Refused<T> = T & { error: PinError };

export interface Outcome<T> {
  done: Answered<T>[];
  failed: Refused<T>[];
  /** The items without a response, because the batches were stopped or a call has failed. */
  rest: T[];
  error?: Error;
}

export interface Batches<T> {
  send: (part: T[], signal: AbortSignal) => Promise<BatchPinsResponse>;
  /** Names the items that can share a batch. By default these are the items of one owner. */
  groupOf?: (item: T) => unknown;
}

/** Returns the request for a batch of the methods that take CIDs and an owner. */
export const toBatch = (part: Item[]) => ({ cids: part.map(({ cid }) => cid), owner: part[0]?.owner });

function split<T extends Item>(items: T[], groupOf: (item: T) => unknown) {
  const batches: T[][] = [];
  const open = new Map<unknown, T[]>();
  for (const item of items) {
    const batch = open.get(groupOf(item));
    if (batch && batch.length < BATCH_SIZE) batch.push(item);
    else open.set(groupOf(item), batches[batches.push([item]) - 1] ?? []);
  }
  return batches;
}

/** Sends items in batches until it is stopped, and accounts for every item. It never throws. */
export async function sendBatches<T extends Item>(
  items: T[],
  { send, groupOf = ({ owner }) => owner }: Batches<T>,
  signal: AbortSignal,
  beforeBatch?: (sent: number) => Promise<void>,
) {
  const outcome: Outcome<T> = { done: [], failed: [], rest: [] };
  for (const part of split(items, groupOf)) {
    let results: PinResult[] = [];
    try {
      if (!signal.aborted && !outcome.error) {
        await beforeBatch?.(outcome.done.length + outcome.failed.length);
        ({ results } = await send(part, signal));
      }
    } catch (error) {
      if (!signal.aborted) outcome.error = toError(error);
    }
    for (const [i, item] of part.entries()) {
      const result = results[i];
      if (!result) outcome.rest.push(item);
      else if (result.error) outcome.failed.push({ ...item, error: result.error });
      else outcome.done.push({ ...item, result });
    }
  }
  return outcome;
}

/**
 * Reads the state before a batch is sent, and returns a result for each item that must not be sent any more. `wasSent` tells that the
 * batch was sent before without an answer.
 */
export type Recall<T> = (part: T[], wasSent: boolean) => Promise<(PinResult | undefined)[]>;

/** Returns a way to send batches that survives a lost answer. Without `recall`, a repetition of the change must do no harm. */
export function withRecall<T extends Item>(send: Batches<T>['send'], recall?: Recall<T>): Batches<T>['send'] {
  const unanswered = new Set<T>();
  async function attempt(part: T[], signal: AbortSignal) {
    const wasSent = part.some((item) => unanswered.has(item));
    const known = (await recall?.(part, wasSent)) ?? [];
    const open = part.filter((_, i) => !known[i]);
    for (const item of open) unanswered.add(item);
    const answers = (open.length > 0 ? (await send(open, signal)).results : []).values();
    for (const item of part) unanswered.delete(item);
    return { results: part.flatMap((_, i) => known[i] ?? answers.next().value ?? []) };
  }
  return (part, signal) => untilAnswered(() => attempt(part, signal), signal);
}

/** Asks the peer what an action would do with each item. */
export async function checkBatches<T extends Item>(items: T[], send: Batches<T>['send'], signal = new AbortController().signal) {
  const { done, failed, error } = await sendBatches(items, { send }, signal);
  if (error) throw error;
  signal.throwIfAborted();
  return { done, failed };
}
