import { postFiles } from '../api/add';
import { call, repeatIfRateLimited } from '../api/client';
import type { PlanPinRequest } from '../api/schema';
import { text } from '../text';
import type { Control, Progress } from '../work/work';
import { type Entry, totalBytes } from './files';
import { toMultipart } from './multipart';

/** Has the peer refuse now what it would refuse in any case. A browser sees the response to an upload only after its last byte. */
export async function checkUpload(placement: Partial<PlanPinRequest>, size: number, signal?: AbortSignal) {
  const plan = await call('OverviewService/PlanPin', { ...placement, uploadBytes: String(size) }, signal);
  if (!plan.possible) throw new Error(text.add.tooFew(plan.needed, plan.available));
}

/** Uploads the files of one pin, and returns its CID. A request above the user's rate was not executed, so it is repeated. */
export async function sendFiles(url: string, entries: Entry[], { signal, proceed }: Control, show: (progress: Progress) => void) {
  const size = totalBytes(entries);
  const showReading = (read: number) => show({ fraction: 0, detail: text.add.preparing(read) });
  showReading(0);
  const body = await toMultipart(entries, signal, showReading);
  return repeatIfRateLimited(async () => {
    await proceed();
    signal.throwIfAborted();
    const start = performance.now();
    return postFiles(url, body, signal, (sent) => {
      const seconds = (performance.now() - start) / 1000;
      if (sent === 1) show({ fraction: 1, detail: text.add.storing, stage: 'final' });
      else if (sent > 0) show({ fraction: sent, detail: text.add.sending(sent, (sent * size) / seconds, seconds / sent - seconds) });
    });
  });
}
