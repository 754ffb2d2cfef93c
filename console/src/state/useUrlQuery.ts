import { useLocation } from 'preact-iso';
import { withQuery } from '../links';

/** Keeps the state of a view in its URL, so that it can be sent to a colleague. */
export function useUrlQuery() {
  const { path, query, route } = useLocation();
  return [
    query,
    (changed: Record<string, string>, replaces = false) => route(withQuery(path, { ...query, ...changed }), replaces),
  ] as const;
}
