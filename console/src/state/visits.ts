import { effect } from '@preact/signals';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { isLocked } from './polling';

const MAX_VISITS = 20;

/** What the page of one entry of the browser's history needs to look the same after Back. */
interface Visit {
  id: number;
  href: string;
  kept: Map<string, unknown>;
  scroll?: number;
}

let visits: Visit[] = [];
effect(() => {
  if (isLocked.value) visits = [];
});

function getVisit() {
  const { href } = location;
  // A link to the present page adds an entry, but the page stays as it is.
  if (!history.state) history.replaceState(visits[0]?.href === href ? visits[0].id : Math.random(), '');
  const visit: Visit = visits.find(({ id }) => id === history.state) ?? { id: history.state, href, kept: new Map() };
  visits = [visit, ...visits.filter((other) => other !== visit)].slice(0, MAX_VISITS);
  return visit;
}

/** Returns a value that lasts as long as the URL stays, and that Back and Forward bring back if it has a name. */
export function useKept<T>(name: string | undefined, create: () => T) {
  return useMemo(() => {
    if (name === undefined) return create();
    const { kept } = getVisit();
    if (!kept.has(name)) kept.set(name, create());
    return kept.get(name) as T;
  }, [name, useLocation().url]);
}

/** Scrolls back to where a page was left. The browser cannot do that, because the page is short until its data has arrived. */
export function useScrollRestoration() {
  useLayoutEffect(() => {
    history.scrollRestoration = 'manual';
    const target = getVisit().scroll;
    const growth = new ResizeObserver(restore);
    let isRestoring = target !== undefined;
    function finish() {
      isRestoring = false;
      growth.disconnect();
    }
    function restore() {
      scrollTo(0, target ?? 0);
      if (Math.abs(scrollY - (target ?? 0)) < 1) finish();
    }
    function remember() {
      if (!isRestoring) getVisit().scroll = scrollY;
    }

    const stop = new AbortController();
    for (const name of ['wheel', 'pointerdown', 'keydown']) addEventListener(name, finish, { signal: stop.signal, passive: true });
    addEventListener('scroll', remember, { signal: stop.signal });
    if (isRestoring) growth.observe(document.body);
    remember();
    return () => {
      stop.abort();
      finish();
    };
  }, [useLocation().url]);
}
