import { sendBatches, throwIfFailed } from '../api/batches';
import { call } from '../api/client';
import { text } from '../text';
import { notify } from '../ui/Toast';

/** Restores exactly these removed pins, and reports the result. It tries all of them, and then throws the first error. */
export async function restorePins(all: string[]) {
  let unconfirmed = 0;
  async function send(cids: string[]) {
    const response = await call('RemovedPinService/BatchRestorePins', { cids });
    unconfirmed += response.results.filter((result) => result.contentUnconfirmed).length;
    return response;
  }
  throwIfFailed(await sendBatches(all, send));
  notify(text.restore.done(all.length, unconfirmed));
}
