import { useEffect } from 'preact/hooks';
import { connectionError } from '../state/cluster';
import { text } from '../text';
import { Failure } from '../ui/Failure';
import { Checkbox } from '../ui/fields';
import { PinRow } from './PinRow';
import type { PinWindow } from './PinWindow';
import type { Selection } from './Selection';
import { useStatuses } from './useStatuses';
import { useVisibleRows } from './useVisibleRows';

const COLUMNS = ['name', 'cid', 'copies', 'size', 'added', 'expires', 'metadata'] as const;
const LOOKAHEAD = 20;

export function PinTable({ list, selection }: { list: PinWindow; selection: Selection }) {
  const { rows, offset, next, phase } = list.state.value;
  const { body, start, end } = useVisibleRows(rows.length, offset);
  const shown = rows.slice(start, end);
  const statuses = useStatuses(shown.map((pin) => pin.cid));
  useEffect(() => {
    if (end > rows.length - LOOKAHEAD) void list.extend('next');
    if (start < LOOKAHEAD) void list.extend('previous');
  }, [start, end, rows, phase]);

  const selected = selection.cids.value;
  // Positions count from 1, which is the header.
  const firstPosition = Math.max(offset, 0) + 2;
  return (
    <>
      {statuses.error && !connectionError.value && (
        <Failure attempt={text.attempts.load} error={statuses.error} onRetry={statuses.reload} />
      )}
      <table class="pins" aria-rowcount={next === undefined ? firstPosition + rows.length - 1 : -1}>
        <thead>
          <tr aria-rowindex={1}>
            <th scope="col" class="choice">
              <Checkbox
                hidesLabel
                label={text.pins.selectLoaded}
                value={rows.every((pin) => selected.has(pin.cid))}
                onChange={(isOn) =>
                  isOn
                    ? selection.set(
                        rows.map((pin) => pin.cid),
                        true,
                      )
                    : selection.clear()
                }
              />
            </th>
            {COLUMNS.map((column) => (
              <th key={column} scope="col" class={`pin-${column}`}>
                {text.columns[column]}
              </th>
            ))}
          </tr>
        </thead>
        <tbody ref={body} style={{ '--above': String(start), '--below': String(rows.length - end) }}>
          {shown.map((pin, i) => (
            <PinRow
              key={pin.cid}
              pin={pin}
              position={firstPosition + start + i}
              status={statuses.byCid.get(pin.cid)}
              isSelected={selected.has(pin.cid)}
              onSelect={(isOn) => selection.set([pin.cid], isOn)}
            />
          ))}
        </tbody>
      </table>
    </>
  );
}
