import { X } from 'lucide';
import type { VNode } from 'preact';
import type { Item } from '../api/batches';
import { BulkDialog } from '../bulk/BulkDialog';
import { EditPinsDialog } from '../bulk/EditPinsDialog';
import { ItemList } from '../bulk/ItemList';
import { retryPins } from '../bulk/retryPins';
import { UnpinFoldersDialog } from '../folder/UnpinFoldersDialog';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { CopyButton } from '../ui/CopyButton';
import { openDialog } from '../ui/Dialog';
import { Failure } from '../ui/Failure';
import { MAX_SELECTED, type Selection } from './Selection';

const RetryDialog = ({ items }: { items: Item[] }) => (
  <BulkDialog
    title={text.bulk.retry.title(items.length)}
    attempt={text.attempts.retry}
    confirm={text.pin.retry}
    start={() => retryPins(items)}
  >
    <p>{text.bulk.retry.meaning}</p>
    <ItemList items={items} />
  </BulkDialog>
);

export function SelectionBar({ selection }: { selection: Selection }) {
  const items = [...selection.cids.value.values()];
  const isCollecting = selection.collecting.value !== undefined;
  if (items.length === 0) return null;
  const offer = (label: string, dialog: VNode) => (
    <Button isBlocked={isCollecting} onClick={() => openDialog(dialog)}>
      {label}
    </Button>
  );
  return (
    <section class="selection row" aria-label={text.pins.selection}>
      <b>{text.pins.selected(items.length, items.length === MAX_SELECTED)}</b>
      <Button onClick={isCollecting ? selection.stop : selection.collectAll}>{isCollecting ? text.stop : text.pins.selectMatching}</Button>
      <CopyButton showsLabel label={text.pins.copyCids} value={() => items.map(({ cid }) => cid).join('\n')} />
      {mayPin.value && (
        <>
          {items.some(({ editable }) => editable) && offer(text.edit, <EditPinsDialog items={items} />)}
          {offer(text.pin.retry, <RetryDialog items={items} />)}
          {offer(text.pin.unpin, <UnpinFoldersDialog items={items} onGone={selection.remove} />)}
        </>
      )}
      <Button kind="quiet" icon={X} isBlocked={isCollecting} label={text.pins.clearSelection} onClick={selection.clear} />
      {selection.error.value && <Failure attempt={text.attempts.load} error={selection.error.value} onRetry={selection.collectAll} />}
    </section>
  );
}
