import { ApiError, hasCause } from './ApiError';
import type { Methods } from './schema';
import { reject, token } from './session';

export type Input<T> = T extends (infer Item)[] ? Input<Item>[] : T extends object ? { [Key in keyof T]?: Input<T[Key]> } : T;
export type Method = keyof Methods;
export type RequestOf<M extends Method> = Input<Methods[M]['request']>;
export type ResponseOf<M extends Method> = Methods[M]['response'];

const TIMEOUT = 300_000;
const MAX_RATE_RETRIES = 5;

function throwDisconnected(): never {
  throw new ApiError(0);
}

/** Sends a request with the session's token, unless it has credentials of its own. */
export async function send(path: string, init: RequestInit & { headers?: Record<string, string> }) {
  const sent = token.peek();
  const headers = { ...(sent ? { Authorization: `Bearer ${sent}` } : {}), ...init.headers };
  // With credentials, a 401 would open the browser's own password window.
  const response = await fetch(path, { ...init, headers, credentials: 'omit', cache: 'no-store' }).catch(throwDisconnected);
  if (response.ok) return response;
  if (response.status === 401 && !init.headers?.Authorization) await reject(sent);
  throw ApiError.fromBody(response.status, await response.text().catch(throwDisconnected));
}

/** Repeats a request that was above the user's rate, because such a request was not executed. */
export async function repeatIfRateLimited<T>(request: () => Promise<T>) {
  for (let retries = 0; ; retries++) {
    try {
      return await request();
    } catch (error) {
      if (!hasCause(error, 'RATE_LIMITED') || retries === MAX_RATE_RETRIES) throw error;
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
  }
}

function post<M extends Method>(method: M, request: RequestOf<M>, cancel?: AbortSignal) {
  const signal = AbortSignal.any([AbortSignal.timeout(TIMEOUT), ...(cancel ? [cancel] : [])]);
  const init = { method: 'POST', body: JSON.stringify(request), headers: { 'Content-Type': 'application/json' }, signal };
  return repeatIfRateLimited(() => send(`/api/v1/${method}`, init));
}

export async function call<M extends Method>(method: M, request: RequestOf<M>, cancel?: AbortSignal): Promise<ResponseOf<M>> {
  return (await post(method, request, cancel)).json().catch(throwDisconnected);
}
