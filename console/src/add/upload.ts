import { signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import { postFiles, toAddUrl } from '../api/add';
import { call, repeatIfRateLimited } from '../api/client';
import { list } from '../format';
import { seesCluster } from '../state/cluster';
import { text } from '../text';
import { notify } from '../ui/Toast';
import { type Draft, toOptions, toPlacement } from './draft';
import { type Entry, splitByTopName, topNames, totalBytes } from './files';
import { toMultipart } from './multipart';

/** The files that become one pin. */
interface Part {
  name: string;
  entries: Entry[];
}

export interface AddedPin {
  name: string;
  cid: string;
}

/** An upload of one or more parts. Its name, size and progress are those of the current part. */
export interface Upload {
  name: string;
  size: number;
  count: number;
  added: AddedPin[];
  isRunning: boolean;
  isDone?: boolean;
  read: number;
  sent: number;
  sendTime?: number;
  error?: Error;
  cancel: () => void;
  retry: () => void;
}

/** The last upload. It continues while other pages are shown. */
export const upload = signal<Upload | undefined>(undefined);

function update(changed: Partial<Upload>) {
  upload.value &&= { ...upload.value, ...changed };
}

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

/** Uploads the files of one pin. A request above the user's rate was not executed, so it is repeated. */
async function sendPart({ name, entries }: Part, draft: Draft, signal: AbortSignal) {
  update({ name, size: totalBytes(entries), read: 0, sent: 0, sendTime: undefined });
  const body = await toMultipart(entries, signal, (read) => update({ read }));
  // The content may be pinned already. It then keeps the labels that the form leaves empty, and a file's name replaces no title.
  const labels = new URLSearchParams({ merge: 'true', 'default-name': name });
  const url = `${toAddUrl(toOptions(draft), draft.chunker, topNames(entries).length > 1)}&${labels}`;
  return repeatIfRateLimited(() => {
    signal.throwIfAborted();
    update({ sendTime: performance.now() });
    return postFiles(url, body, signal, (sent) => update({ sent }));
  });
}

/** Uploads the parts one by one. After an error, `retry` continues with the first that is not pinned. */
async function run(parts: Part[], added: AddedPin[], draft: Draft, onAdded: () => void) {
  const stop = new AbortController();
  const rest = parts.slice(added.length);
  upload.value = {
    name: rest[0]?.name ?? '',
    size: 0,
    count: parts.length,
    added,
    isRunning: true,
    read: 0,
    sent: 0,
    cancel: () => stop.abort(),
    retry: () => run(parts, added, draft, onAdded),
  };
  try {
    await checkRoom(draft, totalBytes(rest.flatMap(({ entries }) => entries)), stop.signal);
    for (const part of rest) added.push({ name: part.name, cid: await sendPart(part, draft, stop.signal) });
    update({ isDone: true, isRunning: false });
    onAdded();
  } catch (error) {
    if (!stop.signal.aborted) return update({ error: toError(error), isRunning: false });
    upload.value = undefined;
    if (added.length > 0) notify(text.add.partlyAdded(added.length, parts.length));
  }
}

/** Uploads the entries as one pin, or as a pin for each chosen file or folder. */
export function startUpload(entries: Entry[], draft: Draft, isSeparate: boolean, onAdded: () => void) {
  const groups: Iterable<[string, Entry[]]> = isSeparate ? splitByTopName(entries) : [[draft.name || suggestName(entries), entries]];
  const parts = Array.from(groups, ([name, entries]) => ({ name, entries }));
  return run(parts, [], isSeparate ? { ...draft, name: '' } : draft, onAdded);
}
