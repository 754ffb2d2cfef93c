import { useEffect, useRef, useState } from 'preact/hooks';
import { changePins } from '../api/batches';
import { text } from '../text';
import { Bar } from '../ui/Bar';
import { FormDialog } from '../ui/FormDialog';
import { notify } from '../ui/Toast';

export function BatchDialog({ kind, cids, onDone }: { kind: 'retry' | 'unpin'; cids: string[]; onDone: () => void }) {
  const [done, setDone] = useState(0);
  const running = useRef<AbortController>(null);
  const stop = () => running.current?.abort();
  useEffect(() => stop, []);
  const words = text.pins.batches[kind];

  async function run() {
    running.current = new AbortController();
    const control = { signal: running.current.signal, onProgress: setDone };
    notify(words.done(await changePins(kind === 'unpin' ? 'BatchDeletePins' : 'BatchRetryPins', cids, control)));
    onDone();
  }

  return (
    <FormDialog
      title={words.title(cids.length)}
      attempt={text.attempts[kind]}
      confirm={text.pin[kind]}
      cancel={words.cancel}
      isDangerous={kind === 'unpin'}
      action={run}
      onStop={stop}
    >
      <p>{words.meaning}</p>
      {done > 0 && (
        <div class="gauge">
          <Bar fraction={done / cids.length} />
          {text.of(done, cids.length)}
        </div>
      )}
    </FormDialog>
  );
}
