import { type Entry, totalBytes } from '../add/files';
import { sendFiles } from '../add/transfer';
import { hasCause, mayBeCut, toError } from '../api/ApiError';
import { call } from '../api/client';
import { requestBytes } from '../api/requestSize';
import { needsPieces, sendResumable } from '../api/resumable';
import { joinPath } from '../content/entries';
import { links, withQuery } from '../links';
import { text } from '../text';
import { type Control, type Report, startWork, works } from '../work/work';
import { change, ownName, type Target } from './manager';

// Each batch becomes one version, so a break costs no more than this.
const MAX_BATCH_BYTES = 64_000_000;

// So little fits into the request of the change itself, also in base64 and with long paths.
const MAX_INLINE_BYTES = 1_500_000;
const MAX_INLINE_FILES = 200;

const words = text.folder.upload;

type Show = (fraction: number) => void;

const countFiles = (entries: Entry[]) => entries.filter(({ file }) => file).length;
const isLarge = ({ file }: Entry) => file !== undefined && needsPieces(file);

/** Returns the entries for the next request. Each large file has a batch of its own, after those of the small ones. */
function chooseBatch(entries: Entry[]) {
  const small = entries.filter((entry) => !isLarge(entry));
  if (small.length === 0) return entries.slice(0, 1);
  const limit = Math.min(MAX_BATCH_BYTES, requestBytes());
  let size = 0;
  return small.filter(({ file }) => {
    size += file?.size ?? 0;
    return size <= limit;
  });
}

const toBase64 = (file: File) =>
  new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result).split(',')[1] ?? '');
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });

async function put({ folder, directory }: Target, batch: Entry[], show: Show) {
  const steps = batch.map(async ({ path: name, file }) => {
    const path = joinPath(directory, name);
    return file ? { put: { path, data: await toBase64(file) } } : { makeDirectory: { path } };
  });
  show(1);
  await change(folder, await Promise.all(steps), words.message(countFiles(batch)));
}

/** Uploads files as a pin of their own, which the change links and unpins. `FolderUpload` in the API explains its options. */
async function addAndLink({ folder, directory }: Target, batch: Entry[], control: Control, show: Show) {
  const plan = await call('FolderService/PlanFolderUpload', { folder }, control.signal);
  const url = withQuery('/add', {
    'stream-channels': 'false',
    'wrap-with-directory': 'true',
    'cid-version': String(plan.cidVersion),
    'raw-leaves': String(plan.rawLeaves),
    hash: plan.hash,
    base: plan.base,
    name: 'files for a folder',
    'replication-min': String(plan.replicationMin),
    'replication-max': String(plan.replicationMax),
    'expire-in': '168h',
  });
  const parent = crypto.getRandomValues(new Uint32Array(4)).join('-');
  const wrapped = batch.map(({ path, file }) => ({ path: `${parent}/${path}`, file }));
  const cid = await sendFiles(url, wrapped, control, ({ fraction = 0 }) => show(fraction));
  try {
    await control.proceed();
    await change(folder, [{ link: { path: directory, source: `${cid}/${parent}`, unpinSource: true } }], words.message(countFiles(batch)));
  } catch (error) {
    await call('PinService/DeletePin', { cid }).catch((cause) => console.warn('the upload stays pinned until it expires:', cause));
    throw error;
  }
}

async function send(target: Target, batch: Entry[], control: Control, show: Show) {
  const [first] = batch;
  if (first?.file && batch.length === 1 && isLarge(first)) {
    const destination = { folder: target.folder, path: joinPath(target.directory, first.path), message: words.message(1) };
    try {
      await sendResumable(first.file, destination, control.signal, show);
      return;
    } catch (error) {
      if (!hasCause(error, 'FULL_UPLOAD_NEEDED')) throw error;
    }
  }
  if (batch.length <= MAX_INLINE_FILES && totalBytes(batch) <= MAX_INLINE_BYTES) await put(target, batch, show);
  else await addAndLink(target, batch, control, show);
}

/** Adds files to a directory of a folder. "Try again" continues with the batch that has failed, and within a large file. */
export function startUpload(target: Target, entries: Entry[]) {
  const rest = new Set(entries);
  const [count, size] = [countFiles(entries), totalBytes(entries)];
  const place = joinPath(target.folder, target.directory);
  const actions = (
    <a class="button" href={links.folder({ name: target.folder, owner: ownName(), path: target.directory })}>
      {text.folder.show}
    </a>
  );

  async function run(control: Control): Promise<Report | undefined> {
    try {
      while (rest.size > 0) {
        const batch = chooseBatch([...rest]);
        const before = size - totalBytes([...rest]);
        const length = totalBytes(batch);
        const show = (sent: number) => {
          const isStoring = sent === 1 && rest.size === batch.length;
          const detail = isStoring ? text.add.storing : words.progress(before + sent * length, size);
          control.show({ fraction: (before + sent * length) / (size || 1), detail, stage: isStoring ? 'final' : undefined });
        };
        show(0);
        await control.proceed();
        control.signal.throwIfAborted();
        try {
          await send(target, batch, control, show);
          for (const entry of batch) rest.delete(entry);
        } catch (error) {
          // The next batch is smaller.
          if (!mayBeCut(error)) throw error;
        }
      }
    } catch (error) {
      const added = count - countFiles([...rest]);
      const content = words.partly(added, count, place);
      if (control.signal.aborted) return added > 0 ? { tone: 'neutral', content, actions } : undefined;
      return { tone: 'bad', error: toError(error), content };
    }
    return { tone: 'good', content: words.done(count, place), actions };
  }

  target.follow();
  // Several drops in a row would cover the page with their reports. A failure must stay.
  for (const work of works.value) if (work.job.kind === 'folder' && work.report.value?.tone === 'good') work.dismiss();
  startWork({ kind: 'folder', title: words.running(count, place), attempt: text.folder.attempts.add, run });
}
