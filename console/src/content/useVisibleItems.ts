import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** The pixels above and below the window that are filled too. */
const MARGIN = 500;

/**
 * Returns the items of a list or a grid that are in and near sight, and the padding that stands for the others. The frame has one child,
 * which is a CSS grid whose items all have the same height.
 */
export function useVisibleItems(count: number) {
  const frame = useRef<HTMLDivElement>(null);
  const [{ first, length, columns, pitch }, setLayout] = useState({ first: 0, length: 1, columns: 1, pitch: 0 });
  useLayoutEffect(() => {
    function measure() {
      const grid = frame.current?.firstElementChild;
      const height = grid?.firstElementChild?.getBoundingClientRect().height;
      if (!frame.current || !grid || !height) return;
      const { gridTemplateColumns, rowGap } = getComputedStyle(grid);
      const pitch = height + (Number.parseFloat(rowGap) || 0);
      const first = Math.max(0, Math.floor((-frame.current.getBoundingClientRect().top - MARGIN) / pitch));
      const next = { first, length: Math.ceil((innerHeight + 2 * MARGIN) / pitch), columns: gridTemplateColumns.split(' ').length, pitch };
      setLayout((last) => (JSON.stringify(last) === JSON.stringify(next) ? last : next));
    }
    measure();
    const stop = new AbortController();
    for (const name of ['scroll', 'resize']) addEventListener(name, measure, { signal: stop.signal });
    return () => stop.abort();
  }, []);
  const rows = Math.ceil(count / columns);
  const top = Math.max(0, Math.min(first, rows - length));
  const bottom = Math.min(top + length, rows);
  const style = { paddingBlock: `${top * pitch}px ${(rows - bottom) * pitch}px` };
  return { frame, style, start: top * columns, end: Math.min(bottom * columns, count) };
}
