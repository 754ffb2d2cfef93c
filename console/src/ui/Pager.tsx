import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useKept } from '../state/visits';
import { text } from '../text';
import { Button } from './Button';

/** Remembers the way back through a list whose tokens only lead forward. With a name, Back returns to the page that was left. */
export function usePages(name?: string) {
  const tokens = useKept(name, () => signal<string[]>([]));
  const setTokens = (changed: string[]) => {
    tokens.value = changed;
  };
  return { token: tokens.value.at(-1) ?? '', tokens: tokens.value, setTokens };
}

export function Pager({ pages: { tokens, setTokens }, next }: { pages: ReturnType<typeof usePages>; next?: string }) {
  if (!next && tokens.length === 0) return null;
  return (
    <footer class="row end">
      <Button isBlocked={tokens.length === 0} onClick={() => setTokens(tokens.slice(0, -1))}>
        {text.previous}
      </Button>
      <Button isBlocked={!next} onClick={() => next && setTokens([...tokens, next])}>
        {text.next}
      </Button>
    </footer>
  );
}

interface PagedProps<T> {
  name?: string;
  items: T[];
  size: number;
  children: (page: T[]) => ComponentChildren;
}

/** Shows a list that is loaded whole in pages. */
export function Paged<T>({ name, items, size, children }: PagedProps<T>) {
  const pages = usePages(name);
  const end = Number(pages.token) + size;
  return (
    <>
      {children(items.slice(end - size, end))}
      <Pager pages={pages} next={end < items.length ? String(end) : ''} />
    </>
  );
}
