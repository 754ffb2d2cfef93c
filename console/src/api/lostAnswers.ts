// A change whose answer was lost may have been made. It is repeated only in a way that cannot make it twice: by its request ID, or after
// reading the state.
import { text } from '../text';
import { ApiError, BROKEN_OFF } from './ApiError';
import { call, type RequestOf } from './client';

const FIRST_PAUSE = 500;
// A dialog cannot be closed while its change runs.
const MAX_REPEAT_TIME = 5000;

export const createRandomId = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

/** Returns whether a request has ended without an answer of the peer, whose own errors have a reason. */
export const isUnanswered = (error: unknown): error is ApiError =>
  error instanceof ApiError && BROKEN_OFF.includes(error.status) && !error.reason;

/** Repeats an attempt for some seconds while its answer is lost. */
export async function untilAnswered<T>(attempt: () => Promise<T>, signal?: AbortSignal) {
  let deadline: number | undefined;
  for (let pause = FIRST_PAUSE; ; pause *= 2) {
    try {
      return await attempt();
    } catch (error) {
      if (!isUnanswered(error) || signal?.aborted) throw error;
      deadline ??= performance.now() + MAX_REPEAT_TIME;
      if (performance.now() + pause > deadline) throw new ApiError(error.status, `${error.message} ${text.work.unanswered}`);
      await new Promise((resolve) => setTimeout(resolve, pause));
      signal?.throwIfAborted();
    }
  }
}

/** The last change, if its outcome is unknown. "Try again" sends the same request, which must get the same ID. */
let uncertain: { key: string; requestId: string } | undefined;

/** Makes a change of a folder exactly once. */
export async function callOnce<M extends 'FolderService/ChangeFolder' | 'FolderService/RollBackFolder'>(method: M, request: RequestOf<M>) {
  const key = JSON.stringify([method, request]);
  const requestId = uncertain?.key === key ? uncertain.requestId : createRandomId();
  uncertain = undefined;
  try {
    return await untilAnswered(() => call(method, { ...request, requestId }));
  } catch (error) {
    if (isUnanswered(error) || (error instanceof ApiError && error.status >= 500)) uncertain = { key, requestId };
    throw error;
  }
}
