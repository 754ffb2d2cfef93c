import { checkBatches, type Item, toBatch } from '../api/batches';
import { call } from '../api/client';
import { BulkDialog } from '../bulk/BulkDialog';
import { ItemList, ItemNotice } from '../bulk/ItemList';
import { startBulk } from '../bulk/startBulk';
import { MAX_CIDS } from '../pins/useStatuses';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { openDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';

const words = text.restore;

export const checkRestores = (items: Item[], signal?: AbortSignal) =>
  checkBatches(items, (part) => call('RemovedPinService/BatchCheckRestores', toBatch(part), signal), signal);

/** Finds the pins that are back. The check of an unpin tells that also for the pins of one user. */
async function recall(part: Item[], wasSent: boolean) {
  if (!wasSent) return [];
  const { results } = await call('PinService/BatchCheckUnpins', toBatch(part));
  const stored = new Set<string>();
  for (let start = 0; start < part.length; start += MAX_CIDS) {
    const { statuses } = await call('PinService/BatchGetPinStatuses', { cids: toBatch(part.slice(start, start + MAX_CIDS)).cids });
    for (const { cid, goodCopies } of statuses) if (goodCopies > 0) stored.add(cid);
  }
  return results.map((result, i) => (result.error ? undefined : { ...result, contentUnconfirmed: !stored.has(part[i]?.cid ?? '') }));
}

const startRestore = (items: Item[]) =>
  startBulk(
    {
      title: words.running,
      attempt: text.attempts.restore,
      send: (part) => call('RemovedPinService/BatchRestorePins', toBatch(part)),
      recall,
      describe: (done) => words.done(done.length, done.filter(({ result }) => result.contentUnconfirmed).length),
    },
    items,
  );

/** Says which of the removed pins can be restored and what else that does, and then restores those. */
export function RestoreDialog({ load }: { load: (signal: AbortSignal) => Promise<Item[]> }) {
  const check = useTask('', async (signal) => checkRestores(await load(signal), signal));
  const { done = [], failed = [] } = check.data ?? {};
  return (
    <BulkDialog
      title={check.data ? words.question(done.length) : words.start}
      attempt={text.attempts.restore}
      confirm={words.start}
      start={done.length > 0 && (() => startRestore(done))}
    >
      <Loaded query={check}>
        {() => (
          <>
            <ItemList items={done} />
            <ItemNotice tone="warning" items={done.filter(({ result }) => result.dropsExpiry)} says={words.dropsExpiry} />
            <ItemNotice tone="neutral" items={failed} says={words.leftOut} />
          </>
        )}
      </Loaded>
    </BulkDialog>
  );
}

/** Restores pins that the user has named. It asks first if the restore would leave some out, or would not bring them back as they were. */
export async function restore(items: Item[]) {
  const { done, failed } = await checkRestores(items);
  if (failed.length > 0 || done.some(({ result }) => result.dropsExpiry)) openDialog(<RestoreDialog load={async () => items} />);
  else await startRestore(items).ended;
}
