import { useLayoutEffect, useRef, useState } from 'preact/hooks';

const STEP = 10;

/** Returns the rows in and near sight. All rows have the height --row. The page stays still when `offset` changes. */
export function useVisibleRows(count: number, offset: number) {
  const body = useRef<HTMLTableSectionElement>(null);
  const lastOffset = useRef(offset);
  const [first, setFirst] = useState(0);
  const [length, setLength] = useState(3 * STEP);
  const scrolled = scrollY;
  useLayoutEffect(() => {
    const rowHeight = () => body.current?.querySelector('[aria-rowindex]')?.getBoundingClientRect().height ?? 1;
    function measure() {
      const above = -(body.current?.getBoundingClientRect().top ?? 0) / rowHeight();
      setFirst(offset + Math.max(0, Math.floor(above / STEP) - 1) * STEP);
      setLength(Math.ceil(innerHeight / rowHeight()) + 3 * STEP);
    }
    if (offset !== lastOffset.current) scrollTo(0, scrolled + (lastOffset.current - offset) * rowHeight());
    lastOffset.current = offset;
    measure();
    const stop = new AbortController();
    for (const name of ['scroll', 'resize']) addEventListener(name, measure, { signal: stop.signal });
    return () => stop.abort();
  }, [offset]);
  const start = Math.max(0, Math.min(first - offset, count - 1));
  return { body, start, end: Math.min(start + length, count) };
}
