import { X } from 'lucide';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { CopyButton } from '../ui/CopyButton';
import { openDialog } from '../ui/Dialog';
import { Failure } from '../ui/Failure';
import { BatchDialog } from './BatchDialog';
import { MAX_SELECTED, type Selection } from './Selection';

export function SelectionBar({ selection, onUnpinned }: { selection: Selection; onUnpinned: () => void }) {
  const cids = selection.cids.value;
  const isCollecting = selection.collecting.value !== undefined;
  if (cids.size === 0) return null;
  return (
    <section class="selection row" aria-label={text.pins.selection}>
      <b>{text.pins.selected(cids.size, cids.size === MAX_SELECTED)}</b>
      <Button onClick={isCollecting ? selection.stop : selection.collectAll}>{isCollecting ? text.stop : text.pins.selectMatching}</Button>
      <CopyButton showsLabel label={text.pins.copyCids} value={() => [...cids].join('\n')} />
      {mayPin.value && (
        <>
          <Button
            isBlocked={isCollecting}
            onClick={() => openDialog(<BatchDialog kind="retry" selection={selection} onDone={selection.clear} />)}
          >
            {text.pin.retry}
          </Button>
          <Button
            isBlocked={isCollecting}
            onClick={() => openDialog(<BatchDialog kind="unpin" selection={selection} onDone={onUnpinned} />)}
          >
            {text.pin.unpin}
          </Button>
        </>
      )}
      <Button kind="quiet" icon={X} isBlocked={isCollecting} label={text.pins.clearSelection} onClick={selection.clear} />
      {selection.error.value && <Failure attempt={text.attempts.load} error={selection.error.value} onRetry={selection.collectAll} />}
    </section>
  );
}
