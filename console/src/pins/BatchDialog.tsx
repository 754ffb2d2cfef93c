import { useEffect, useRef, useState } from 'preact/hooks';
import { changePins } from '../api/batches';
import { UndoButton } from '../removed/UndoButton';
import { mayManage } from '../state/cluster';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Bar } from '../ui/Bar';
import { FormDialog } from '../ui/FormDialog';
import { notify } from '../ui/Toast';
import type { Selection } from './Selection';

interface Props {
  kind: 'retry' | 'unpin';
  selection: Selection;
  /** Runs after the change, and again if the change is undone. */
  onDone: () => void;
}

export function BatchDialog({ kind, selection, onDone }: Props) {
  const [cids] = useState(() => [...selection.cids.value]);
  const [done, setDone] = useState(0);
  const running = useRef<AbortController>(null);
  const stop = () => running.current?.abort();
  useEffect(() => stop, []);
  // The list of an owner shows that user's pins, so an unpin from it must leave those of others alone.
  const [query] = useUrlQuery();
  const [owner] = useState(kind === 'unpin' && mayManage.value ? query.owner : undefined);
  const words = text.pins.batches[kind];

  async function run() {
    running.current = new AbortController();
    const control = { signal: running.current.signal, onProgress: setDone };
    const method = kind === 'unpin' ? 'PinService/BatchDeletePins' : 'PinService/BatchRetryPins';
    const { changed, losers } = await changePins(method, cids, control, owner);
    notify(
      losers.length > 0 ? text.pins.ownersLost(changed.length, losers) : words.done(changed.length),
      kind === 'unpin' && <UndoButton cids={changed} known={selection.known} owner={owner} onDone={onDone} />,
    );
    onDone();
  }

  return (
    <FormDialog
      title={words.title(cids.length)}
      attempt={text.attempts[kind]}
      confirm={text.pin[kind]}
      isDangerous={kind === 'unpin'}
      action={run}
      onStop={stop}
    >
      <p>{owner ? text.pins.onlyOwner(owner) : words.meaning}</p>
      {done > 0 && (
        <div class="gauge">
          <Bar fraction={done / cids.length} />
          {text.of(done, cids.length)}
        </div>
      )}
    </FormDialog>
  );
}
