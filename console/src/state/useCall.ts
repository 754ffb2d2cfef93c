import { useEffect, useState } from 'preact/hooks';
import { toError } from '../api/ApiError';
import { call, type Method, type RequestOf, type ResponseOf } from '../api/client';
import { token } from '../api/session';
import { isActive, poll, revision } from './polling';

export interface Query<T> {
  data?: T;
  error?: Error;
  reload: () => void;
}

/** Calls a method unless the request is false; with an interval, keeps the result fresh. The last result outlasts an error. */
export function useCall<M extends Method>(method: M, request: RequestOf<M> | false, interval = 0): Query<ResponseOf<M>> {
  const key = JSON.stringify(request);
  const [state, setState] = useState<{ key?: string; data?: ResponseOf<M>; error?: Error }>({});
  const [attempt, setAttempt] = useState(0);
  const isPaused = interval > 0 && !isActive.value;
  useEffect(() => {
    if (request === false || isPaused) return;
    return poll(
      async (signal) => setState({ key, data: await call(method, request, signal) }),
      (error) => setState((last) => ({ key, data: last.key === key ? last.data : undefined, error: toError(error) })),
      interval,
    );
  }, [key, attempt, isPaused, token.value, interval > 0 && revision.value]);
  return { ...(state.key === key ? state : {}), reload: () => setAttempt(attempt + 1) };
}
