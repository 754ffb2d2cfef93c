import { signal } from '@preact/signals';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { revision } from '../state/polling';
import { useKept } from '../state/visits';
import { getOrder, getRank, toFilter } from './filter';
import { PinWindow } from './PinWindow';

/** Returns the list that the URL selects, and a function that starts it anew. It is kept for Back, and renewed after each change. */
export function usePinWindow() {
  const { query } = useLocation();
  const create = () => new PinWindow(toFilter(query), getRank(getOrder(query)));
  const kept = useKept('pins', () => signal(create()));
  const list = kept.value;
  // A plain effect would send the request only after the empty page has been painted.
  useLayoutEffect(() => {
    const { rows, phase, error } = list.state.peek();
    if (phase === 'stopped' && !error) void list.resume();
    else if (rows.length === 0) void list.extend('next');
    return list.stop;
  }, [list]);
  useEffect(() => {
    if (list.revisionAtStart === revision.value) return;
    const stop = new AbortController();
    void list.renew(stop.signal).then((fresh) => {
      if (!stop.signal.aborted) kept.value = fresh;
    });
    return () => stop.abort();
  }, [list, revision.value]);
  const restart = () => {
    kept.value = create();
  };
  return [list, restart] as const;
}
