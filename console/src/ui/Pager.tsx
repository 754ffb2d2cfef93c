import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { text } from '../text';
import { Button } from './Button';

/** Remembers the way back through a list whose tokens only lead forward. */
export function usePages() {
  const [tokens, setTokens] = useState<string[]>([]);
  return { token: tokens.at(-1) ?? '', tokens, setTokens };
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

/** Shows a list that is loaded whole in pages. */
export function Paged<T>({ items, size, children }: { items: T[]; size: number; children: (page: T[]) => ComponentChildren }) {
  const pages = usePages();
  const end = Number(pages.token) + size;
  return (
    <>
      {children(items.slice(end - size, end))}
      <Pager pages={pages} next={end < items.length ? String(end) : ''} />
    </>
  );
}
