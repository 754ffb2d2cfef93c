import { type Entry, totalBytes } from '../add/files';
import { sendFiles } from '../add/transfer';
import { hasCause } from '../api/ApiError';
import { call } from '../api/client';
import { createRandomId } from '../api/lostAnswers';
import { requestBytes } from '../api/requestSize';
import { needsPieces, sendResumable } from '../api/resumable';
import { joinPath } from '../content/entries';
import { withQuery } from '../links';
import { text } from '../text';
import type { Control } from '../work/work';
import { change, requireDirectory, type Target } from './manager';

// Each batch becomes one version, so a break costs no more than this.
const MAX_BATCH_BYTES = 64_000_000;

// So little fits into the request of the change itself, also in base64 and with long paths.
const MAX_INLINE_BYTES = 1_500_000;
const MAX_INLINE_FILES = 200;

// The request of a change names each file that it replaces.
const MAX_REPLACED_FILES = 2000;

type Show = (fraction: number) => void;

export const countFiles = (entries: Entry[]) => entries.filter(({ file }) => file).length;
const isLarge = ({ file }: Entry) => file !== undefined && needsPieces(file);
const toMessage = (batch: Entry[]) => text.folder.upload.message(countFiles(batch));

const toBase64 = (file: File) =>
  new Promise<string>((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result).split(',')[1] ?? '');
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });

/** Sends the batches of an upload into a folder. A batch fails with the cause PATH_CONFLICT unless the folder is as the user has agreed. */
export class BatchSender {
  /** Whether the user has agreed to create the directory of the target again. */
  createsDirectory = false;
  /** A batch that is uploaded and not linked. It outlasts a question and a lost answer, so that it is not sent twice. */
  private staged?: { batch: Entry[]; cid: string; source: string };

  constructor(
    private readonly target: Target,
    /** The CIDs of the files that the user has agreed to replace. Any other path must be free. */
    public replaced: ReadonlyMap<string, string>,
  ) {}

  /** Returns the entries for the next request. Each large file has a batch of its own, after those of the small ones. */
  chooseBatch(entries: Entry[]) {
    if (this.staged) return this.staged.batch;
    const small = entries.filter((entry) => !isLarge(entry));
    if (small.length === 0) return entries.slice(0, 1);
    const limit = Math.min(MAX_BATCH_BYTES, requestBytes());
    let size = 0;
    let replacing = 0;
    return small.filter(({ path, file }) => {
      size += file?.size ?? 0;
      replacing += Number(this.replaced.has(path));
      return size <= limit && replacing <= MAX_REPLACED_FILES;
    });
  }

  async send(batch: Entry[], control: Control, show: Show): Promise<{ singleCopy: boolean }> {
    const [first] = batch;
    if (!this.staged && first?.file && batch.length === 1 && isLarge(first)) {
      const path = this.toPath(first.path);
      const destination = { folder: this.target.folder, path, message: toMessage(batch), conditions: this.toConditions(first) };
      try {
        return await sendResumable(first.file, destination, control.signal, show);
      } catch (error) {
        if (!hasCause(error, 'FULL_UPLOAD_NEEDED')) throw error;
      }
    }
    const isInline = !this.staged && batch.length <= MAX_INLINE_FILES && totalBytes(batch) <= MAX_INLINE_BYTES;
    return isInline ? this.put(batch, show) : this.addAndLink(batch, control, show);
  }

  /** Unpins a batch that will not be linked. */
  async discard() {
    const cid = this.staged?.cid;
    this.staged = undefined;
    if (cid) await call('PinService/DeletePin', { cid }).catch((cause) => console.warn('the upload stays pinned until it expires:', cause));
  }

  private toPath(path: string) {
    return joinPath(this.target.directory, path);
  }

  private requireTarget() {
    return this.createsDirectory ? [] : requireDirectory(this.target.directory);
  }

  private toConditions({ path, file }: Entry) {
    const cid = this.replaced.get(path);
    return [...this.requireTarget(), ...(file ? [{ path: this.toPath(path), ...(cid ? { cid } : { free: true }) }] : [])];
  }

  private async put(batch: Entry[], show: Show) {
    const steps = batch.map(async (entry) => {
      const path = this.toPath(entry.path);
      const action = entry.file ? { put: { path, data: await toBase64(entry.file) } } : { makeDirectory: { path } };
      return { ...action, conditions: this.toConditions(entry) };
    });
    show(1);
    return change(this.target.folder, await Promise.all(steps), toMessage(batch));
  }

  /** Uploads files as a pin of their own, which the change links and unpins. `FolderUpload` in the API explains its options. */
  private async stage(batch: Entry[], control: Control, show: Show) {
    const plan = await call('FolderService/PlanFolderUpload', { folder: this.target.folder }, control.signal);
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
    const parent = createRandomId();
    const wrapped = batch.map(({ path, file }) => ({ path: `${parent}/${path}`, file }));
    const { cid } = await sendFiles(url, wrapped, control, ({ fraction = 0 }) => show(fraction));
    return { batch, cid, source: `${cid}/${parent}` };
  }

  /** The link may replace nothing, so the same change first removes the files that the user has agreed to replace. */
  private async addAndLink(batch: Entry[], control: Control, show: Show) {
    this.staged ??= await this.stage(batch, control, show);
    await control.proceed();
    show(1);
    const removals = batch
      .filter(({ path }) => this.replaced.has(path))
      .map((entry) => ({ remove: { path: this.toPath(entry.path) }, conditions: this.toConditions(entry) }));
    const link = { path: this.target.directory, source: this.staged.source, unpinSource: true, noReplace: true };
    const result = await change(this.target.folder, [...removals, { link, conditions: this.requireTarget() }], toMessage(batch));
    this.staged = undefined;
    return result;
  }
}
