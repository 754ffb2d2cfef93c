import { useState } from 'preact/hooks';
import { toError } from '../api/ApiError';
import type { RequestOf } from '../api/client';
import type { RestorePinsResponse } from '../api/schema';
import { stream } from '../api/stream';
import { BulkDialog } from '../bulk/BulkDialog';
import { ItemList, ItemNotice } from '../bulk/ItemList';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Select } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { notify } from '../ui/Toast';
import { startWork } from '../work/work';
import { isRoot } from './removals';

const words = text.restore;

/** Restores a period in one stream, which takes any number of pins. `promised` is the number that the question has named. */
function restoreRecent(request: RequestOf<'RemovedPinService/RestorePins'>, promised: number) {
  let [restored, unconfirmed] = [0, 0];
  const describe = () => words.done(restored, unconfirmed);
  return startWork({
    title: words.running,
    attempt: text.attempts.restore,
    async run({ signal, show }) {
      try {
        const init = { method: 'POST', body: JSON.stringify(request), signal };
        for await (const { removedPins } of stream<RestorePinsResponse>('removedPins:restore', init)) {
          const done = removedPins.filter((removed) => isRoot(removed) && !removed.skipReason);
          restored += done.length;
          unconfirmed += done.filter((removed) => removed.contentUnconfirmed).length;
          show({ detail: describe() });
        }
      } catch (error) {
        return { tone: 'warning', content: `${describe()} ${words.brokeOff}`, error: signal.aborted ? undefined : toError(error) };
      }
      return restored < promised
        ? { tone: 'warning', content: `${describe()} ${words.fewer(promised - restored)}` }
        : void notify(describe());
    },
  });
}

export function RestoreRecentDialog({ owner }: { owner: string }) {
  const [maxAge, setMaxAge] = useState('900s');
  const preview = useCall('RemovedPinService/ListRemovedPins', { maxAge, owner, pageSize: 1000 });
  const { removedPins = [], nextPageToken, endTime } = preview.data ?? {};
  const roots = removedPins.filter(isRoot);
  const restorable = roots.filter(({ skipReason }) => !skipReason).map(({ pin }) => pin);
  const skipped = roots.filter(({ skipReason }) => skipReason).map(({ pin }) => pin);
  return (
    <BulkDialog
      title={words.recent}
      attempt={text.attempts.restore}
      confirm={words.start}
      start={(restorable.length > 0 || Boolean(nextPageToken)) && (() => restoreRecent({ maxAge, owner, endTime }, restorable.length))}
    >
      {owner && <p>{text.pins.ownedBy(owner)}</p>}
      <Select label={words.span} options={text.spans} value={maxAge} onChange={setMaxAge} />
      <Loaded query={preview}>
        {() => (
          <>
            <p>{words.preview(restorable.length, Boolean(nextPageToken))}</p>
            <ItemList items={restorable} />
            <ItemNotice tone="neutral" items={skipped} says={words.skipped} />
          </>
        )}
      </Loaded>
    </BulkDialog>
  );
}
