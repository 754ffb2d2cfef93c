import type { ComponentChildren } from 'preact';
import { connectionError } from '../state/cluster';
import type { Query } from '../state/useCall';
import { text } from '../text';
import { Failure } from './Failure';

export const Loading = () => <p class="loading">{text.loading}</p>;

/** Shows the result of a query, and its error unless the banner of the connection explains it. */
export function Loaded<T>({ query: { data, error, reload }, children }: { query: Query<T>; children: (data: T) => ComponentChildren }) {
  return (
    <>
      {error && !(data && connectionError.value) && <Failure attempt={text.attempts.load} error={error} onRetry={reload} />}
      {data ? children(data) : !error && <Loading />}
    </>
  );
}
