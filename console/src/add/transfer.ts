import { hasCause } from '../api/ApiError';
import { postFiles } from '../api/add';
import { call, repeatIfRateLimited } from '../api/client';
import { type Destination, sendResumable } from '../api/resumable';
import type { PlanPinRequest, PlanPinResponse } from '../api/schema';
import { peerName } from '../state/cluster';
import { text } from '../text';
import type { Control, Progress } from '../work/work';
import { type Entry, totalBytes } from './files';
import { toMultipart } from './multipart';

/** Says why too few peers can take a pin. The advice follows the state of those that cannot. */
export function describeShortage({ needed, available, obstacles }: PlanPinResponse, hasRule: boolean) {
  const states = obstacles.map(({ obstacle, peers }) =>
    text.add.obstacle(
      obstacle,
      peers.map(({ id, name }) => peerName(id, name)),
    ),
  );
  return [(hasRule ? text.add.tooFewForRule : text.add.tooFew)(needed, available), ...states].join(' ');
}

/** Has the peer refuse now what it would refuse in any case. A browser sees the response to an upload only after its last byte. */
export async function checkUpload(placement: Partial<PlanPinRequest>, size: number, signal?: AbortSignal) {
  const plan = await call('OverviewService/PlanPin', { ...placement, uploadBytes: String(size) }, signal);
  if (!plan.possible) throw new Error(describeShortage(plan, Boolean(placement.only || placement.onePer)));
  return plan;
}

/** Returns the function that shows how much of an upload is sent. The speed counts from its first call, which may continue an upload. */
function watchSending(size: number, show: (progress: Progress) => void) {
  let first: [number, number] | undefined;
  return (sent: number) => {
    if (!first || sent < first[0]) first = [sent, performance.now()];
    const rate = ((sent - first[0]) * 1000) / (performance.now() - first[1]);
    if (sent === 1) show({ fraction: 1, detail: text.add.storing, stage: 'final' });
    else show({ fraction: sent, detail: rate > 0 && text.add.sending(sent, rate * size, (1 - sent) / rate) });
  };
}

/** Uploads one file so that it continues after a break. Returns undefined if the cluster takes only plain uploads. */
export async function sendLargeFile(file: File, destination: Destination, control: Control, show: (progress: Progress) => void) {
  await control.proceed();
  return sendResumable(file, destination, control.signal, watchSending(file.size, show)).catch((error) => {
    if (!hasCause(error, 'FULL_UPLOAD_NEEDED')) throw error;
  });
}

/** Uploads the files of one pin. A request above the user's rate was not executed, so it is repeated. */
export async function sendFiles(url: string, entries: Entry[], { signal, proceed }: Control, show: (progress: Progress) => void) {
  const size = totalBytes(entries);
  const showReading = (read: number) => show({ fraction: 0, detail: text.add.preparing(read) });
  showReading(0);
  const body = await toMultipart(entries, signal, showReading);
  return repeatIfRateLimited(async () => {
    await proceed();
    signal.throwIfAborted();
    const showSent = watchSending(size, show);
    showSent(0);
    return postFiles(url, body, signal, showSent);
  });
}
