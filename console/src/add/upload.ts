import { signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import { postFiles, toAddUrl } from '../api/add';
import { call } from '../api/client';
import { list } from '../format';
import { seesCluster } from '../state/cluster';
import { text } from '../text';
import { type Draft, toOptions, toPlacement } from './draft';
import { type Entry, topNames, totalBytes } from './files';
import { toMultipart } from './multipart';

export interface Upload {
  name: string;
  size: number;
  isRunning: boolean;
  read: number;
  sent: number;
  sendTime?: number;
  cid?: string;
  error?: Error;
  cancel: () => void;
  retry: () => void;
}

/** The last upload. It continues while other pages are shown. */
export const upload = signal<Upload | undefined>(undefined);

addEventListener('beforeunload', (event) => {
  if (upload.value?.isRunning) event.preventDefault();
});

export function suggestName(entries: Entry[]) {
  const names = topNames(entries);
  return list(names.length > 3 ? [...names.slice(0, 2), text.add.more(names.length - 2)] : names);
}

/** Finds a refusal before the upload: the browser would see it only afterwards. */
async function checkRoom(draft: Draft, size: number, signal: AbortSignal) {
  const plan = await call('OverviewService/PlanPin', toPlacement(draft), signal);
  if (!plan.possible) throw new Error(text.add.tooFew(plan.needed, plan.available));
  if (seesCluster.value) return;
  const { user } = await call('UserService/GetCaller', {}, signal);
  const quota = Number(user?.limits?.maxBytes);
  const left = Math.max(0, quota - Number(user?.usedBytes));
  if (quota > 0 && size > left) throw new Error(text.add.overQuota(size, left));
}

export async function startUpload(entries: Entry[], draft: Draft, onAdded: () => void) {
  const stop = new AbortController();
  const [name, size] = [draft.name || suggestName(entries), totalBytes(entries)];
  const update = (changed: Partial<Upload>) => {
    upload.value &&= { ...upload.value, ...changed };
  };
  upload.value = {
    name,
    size,
    isRunning: true,
    read: 0,
    sent: 0,
    cancel: () => stop.abort(),
    retry: () => startUpload(entries, draft, onAdded),
  };
  try {
    await checkRoom(draft, size, stop.signal);
    const body = await toMultipart(entries, stop.signal, (read) => update({ read }));
    update({ sendTime: performance.now() });
    const url = toAddUrl({ ...toOptions(draft), name }, draft.chunker, topNames(entries).length > 1);
    update({ cid: await postFiles(url, body, stop.signal, (sent) => update({ sent })), isRunning: false });
    onAdded();
  } catch (error) {
    if (stop.signal.aborted) upload.value = undefined;
    else update({ error: toError(error), isRunning: false });
  }
}
