import { sendBatches, throwIfFailed } from '../api/batches';
import { call } from '../api/client';
import { text } from '../text';
import { notify } from '../ui/Toast';

export interface Removal {
  cid: string;
  /** The user whose pin alone comes back. */
  owner?: string;
}

/** Restores exactly these removed pins, and reports the result. It tries all of them, and then throws the first error. */
export async function restorePins(all: Removal[]) {
  let unconfirmed = 0;
  const outcome: Awaited<ReturnType<typeof sendBatches>> = { done: [], failed: [] };
  for (const owner of new Set(all.map((removal) => removal.owner))) {
    const send = async (cids: string[]) => {
      const response = await call('RemovedPinService/BatchRestorePins', { cids, owner });
      unconfirmed += response.results.filter((result) => result.contentUnconfirmed).length;
      return response;
    };
    const own = all.filter((removal) => removal.owner === owner).map(({ cid }) => cid);
    const { done, failed } = await sendBatches(own, send);
    outcome.done = outcome.done.concat(done);
    outcome.failed = outcome.failed.concat(failed);
  }
  throwIfFailed(outcome);
  notify(text.restore.done(all.length, unconfirmed));
}
