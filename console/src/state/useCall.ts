import { useEffect, useState } from 'preact/hooks';
import { toError } from '../api/ApiError';
import { call, type Method, type RequestOf, type ResponseOf } from '../api/client';
import { token } from '../api/session';
import { isActive, isLocked, poll, revision } from './polling';

export interface Query<T> {
  data?: T;
  error?: Error;
  reload: () => void;
}

/** Runs a task whenever its key changes; with an interval, keeps the result fresh. The last result outlasts an error. */
export function useTask<T>(key: string, task: ((signal: AbortSignal) => Promise<T>) | false, interval = 0): Query<T> {
  const [state, setState] = useState<{ key?: string; data?: T; error?: Error }>({});
  const [attempt, setAttempt] = useState(0);
  const isPaused = isLocked.value || (interval > 0 && !isActive.value);
  useEffect(() => {
    if (isLocked.value) setState({});
    if (task === false || isPaused) return;
    return poll(
      async (signal) => setState({ key, data: await task(signal) }),
      (error) => setState((last) => ({ key, data: last.key === key ? last.data : undefined, error: toError(error) })),
      interval,
    );
  }, [key, attempt, isPaused, isLocked.value, token.value, interval > 0 && revision.value]);
  return { ...(state.key === key && !isLocked.value ? state : {}), reload: () => setAttempt(attempt + 1) };
}

/** Calls a method as such a task, unless the request is false. */
export const useCall = <M extends Method>(method: M, request: RequestOf<M> | false, interval = 0): Query<ResponseOf<M>> =>
  useTask(JSON.stringify(request), request !== false && ((signal) => call(method, request, signal)), interval);
