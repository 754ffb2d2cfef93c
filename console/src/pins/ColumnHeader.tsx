import { ArrowDown, ArrowUp } from 'lucide';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Icon } from '../ui/Icon';
import { getOrder, getRank } from './filter';

type Column = keyof typeof text.columns;

/** The orders of each column. The first click chooses the more useful direction. */
const ORDERS: Partial<Record<Column, { up: string; down: string; startsDown?: boolean }>> = {
  name: { up: 'name', down: 'name-desc' },
  cid: { up: 'cid', down: 'cid-desc' },
  copies: { up: 'copies', down: 'copies-desc' },
  size: { up: 'size', down: 'size-desc', startsDown: true },
  added: { up: 'oldest', down: 'newest', startsDown: true },
  expires: { up: 'expiry', down: 'expiry-desc' },
};

// A new order replaces the table, and the focus must return to the header that was pressed.
let pressed: Column | undefined;

/** A header that sorts the list. Only a short list can be sorted by size or copies. */
export function ColumnHeader({ column, isShort }: { column: Column; isShort: boolean }) {
  const [query, setQuery] = useUrlQuery();
  const button = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    if (pressed !== column) return;
    pressed = undefined;
    button.current?.focus({ preventScroll: true });
  }, []);

  const [orders, current] = [ORDERS[column], getOrder(query)];
  const direction = current === orders?.up ? 'ascending' : current === orders?.down ? 'descending' : undefined;
  const goesDown = direction ? direction === 'ascending' : orders?.startsDown;
  const order = goesDown ? orders?.down : orders?.up;

  function sort(chosen: string) {
    pressed = column;
    setQuery({ order: chosen });
  }

  return (
    <th scope="col" class={`pin-${column}`} aria-sort={direction}>
      {order && (isShort || !getRank(order)) ? (
        <button ref={button} type="button" onClick={() => sort(order)}>
          {text.columns[column]}
          {direction && <Icon shape={direction === 'ascending' ? ArrowUp : ArrowDown} />}
        </button>
      ) : (
        text.columns[column]
      )}
    </th>
  );
}
