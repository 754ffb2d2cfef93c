import { sendBatches, throwIfFailed } from '../api/batches';
import { call } from '../api/client';

/** Restores exactly these removed pins. It tries all of them, and then throws the first error. */
export async function restorePins(all: string[]) {
  throwIfFailed(await sendBatches(all, (cids) => call('RemovedPinService/BatchRestorePins', { cids })));
}
