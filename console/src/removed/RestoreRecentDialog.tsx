import { useState } from 'preact/hooks';
import type { RestorePinsResponse } from '../api/schema';
import { stream } from '../api/stream';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Select } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { notify } from '../ui/Toast';
import { PinLink } from '../ui/values';

const MAX_EXAMPLES = 5;

export function RestoreRecentDialog({ owner }: { owner: string }) {
  const [maxAge, setMaxAge] = useState('900s');
  const [progress, setProgress] = useState('');
  const preview = useCall('RemovedPinService/ListRemovedPins', { maxAge, owner, pageSize: 1000 });
  const restorable = preview.data?.removedPins.filter((removed) => !removed.skipReason) ?? [];

  async function restore() {
    let [all, unconfirmed, skipped] = [0, 0, 0];
    for await (const { removedPins } of stream<RestorePinsResponse>('removedPins:restore', {
      method: 'POST',
      body: JSON.stringify({ maxAge, owner }),
    })) {
      all += removedPins.length;
      unconfirmed += removedPins.filter((pin) => pin.contentUnconfirmed).length;
      skipped += removedPins.filter((pin) => pin.skipReason).length;
      setProgress(text.restore.done(all - skipped, unconfirmed, skipped));
    }
    notify(text.restore.done(all - skipped, unconfirmed, skipped));
  }

  return (
    <FormDialog
      title={text.restore.recent}
      attempt={text.attempts.restore}
      confirm={text.restore.start}
      isBlocked={restorable.length === 0 && !preview.data?.nextPageToken}
      action={restore}
    >
      {owner && <p>{text.pins.ownedBy(owner)}</p>}
      <Select label={text.restore.span} options={text.spans} value={maxAge} onChange={setMaxAge} />
      <Loaded query={preview}>
        {({ nextPageToken }) => (
          <>
            <p>{progress || text.restore.preview(restorable.length, nextPageToken !== '')}</p>
            <ul class="examples">
              {restorable.slice(0, MAX_EXAMPLES).map(
                ({ pin }) =>
                  pin && (
                    <li key={pin.cid}>
                      <PinLink {...pin} />
                    </li>
                  ),
              )}
              {restorable.length > MAX_EXAMPLES && <li>…</li>}
            </ul>
          </>
        )}
      </Loaded>
    </FormDialog>
  );
}
