import { useEffect } from 'preact/hooks';
import { connectionError, seesCluster } from '../state/cluster';
import { text } from '../text';
import { Failure } from '../ui/Failure';
import { Checkbox } from '../ui/fields';
import { ColumnHeader } from './ColumnHeader';
import { ownersOf, PinRow } from './PinRow';
import { MAX_ROWS, type PinWindow } from './PinWindow';
import type { Selection } from './Selection';
import { useStatuses } from './useStatuses';
import { useVisibleRows } from './useVisibleRows';

const COLUMNS = ['name', 'owner', 'cid', 'copies', 'size', 'added', 'expires', 'metadata'] as const;
const LOOKAHEAD = 20;

export function PinTable({ list, selection }: { list: PinWindow; selection: Selection }) {
  const { rows, offset, next, total, phase } = list.state.value;
  const { body, start, end } = useVisibleRows(rows.length, offset);
  const shown = rows.slice(start, end);
  const statuses = useStatuses(shown.map((pin) => pin.cid));
  useEffect(() => {
    if (end > rows.length - LOOKAHEAD) void list.extend('next');
    if (start < LOOKAHEAD) void list.extend('previous');
  }, [start, end, rows, phase]);

  const isShort = total <= MAX_ROWS || (next === undefined && offset === 0);
  // A cluster without users has no owners, and a user with the role pin sees only its own pins.
  const showsOwner = seesCluster.value && rows.some((pin) => ownersOf(pin) !== '');
  const hasMetadata = rows.some((pin) => Object.keys(pin.metadata).length > 0);
  const selected = selection.cids.value;
  // Positions count from 1, which is the header.
  const firstPosition = Math.max(offset, 0) + 2;
  return (
    <>
      {statuses.error && !connectionError.value && (
        <Failure attempt={text.attempts.load} error={statuses.error} onRetry={statuses.reload} />
      )}
      <table class={hasMetadata ? 'pins with-metadata' : 'pins'} aria-rowcount={next === undefined ? firstPosition + rows.length - 1 : -1}>
        <thead>
          <tr aria-rowindex={1}>
            <th scope="col" class="choice">
              <Checkbox
                hidesLabel
                label={text.pins.selectLoaded}
                value={rows.every((pin) => selected.has(pin.cid))}
                onChange={(isOn) => (isOn ? selection.set(rows, true) : selection.clear())}
              />
            </th>
            {COLUMNS.filter((column) => column !== 'owner' || showsOwner).map((column) => (
              <ColumnHeader key={column} column={column} isShort={isShort} />
            ))}
            <th scope="col" class="pin-actions">
              <span class="unseen">{text.columns.actions}</span>
            </th>
          </tr>
        </thead>
        <tbody ref={body} style={{ '--above': String(start), '--below': String(rows.length - end) }}>
          {shown.map((pin, i) => (
            <PinRow
              key={pin.cid}
              pin={pin}
              position={firstPosition + start + i}
              status={statuses.byCid.get(pin.cid)}
              showsOwner={showsOwner}
              isSelected={selected.has(pin.cid)}
              onSelect={(isOn) => selection.set([pin], isOn)}
            />
          ))}
        </tbody>
      </table>
    </>
  );
}
