import { type Entry, suggestName, totalBytes } from '../add/files';
import { hasCause, mayBeCut, toError } from '../api/ApiError';
import { isUnanswered } from '../api/lostAnswers';
import { joinPath } from '../content/entries';
import { links } from '../links';
import { text } from '../text';
import { type Control, type Report, startWork, works } from '../work/work';
import { BatchSender, countFiles } from './BatchSender';
import { ownName, type Target } from './manager';
import { findClashes, isCovered } from './newest';
import { PathList } from './PathList';

const words = text.folder.upload;

/**
 * Adds files to a directory of a folder, and replaces only the files in `replaced`. "Try again" continues with the batch that has failed,
 * and within a large file.
 */
export function startUpload(target: Target, entries: Entry[], replaced: ReadonlyMap<string, string>) {
  const sender = new BatchSender(target, replaced);
  const rest = new Set(entries);
  const count = countFiles(entries);
  const size = totalBytes(entries);
  const place = joinPath(target.folder, target.directory);
  const href = links.folder({ name: target.folder, owner: ownName(), path: target.directory });
  const actions = (
    <a class="button" href={href}>
      {text.folder.show}
    </a>
  );
  const skipped: Entry[] = [];
  let hasSingleCopy = false;

  async function skip(paths: string[]) {
    const covered = new Set(paths);
    for (const entry of rest) {
      if (!isCovered(covered, entry.path)) continue;
      rest.delete(entry);
      skipped.push(entry);
    }
    await sender.discard();
  }

  /** Asks about what others have changed since the user has agreed. Returns false if nothing explains a conflict. */
  async function askAgain({ ask, signal }: Control) {
    const askAbout = <Answer extends string>(paths: string[], question: string, answers: Record<Answer, string>) =>
      ask([<p key="question">{words.meanwhile(place, question)}</p>, <PathList key="paths" paths={paths} />], answers);
    const open = [...rest];
    const now = await findClashes(target, open, signal);
    const differing = open.map(({ path }) => path).filter((path) => now.replaced.get(path) !== sender.replaced.get(path));
    const taken = differing.filter((path) => now.replaced.has(path));
    const isGone = !now.hasDirectory && !sender.createsDirectory;
    if (isGone) {
      await ask(words.gone(place), { create: words.createAgain });
      sender.createsDirectory = true;
    }
    if (now.blocked.size > 0) {
      await askAbout([...now.blocked], words.blocked, { skip: words.skip });
      await skip([...now.blocked]);
    }
    const answers = { skip: words.keepTheirs, replace: words.replaceTheirs };
    if (taken.length > 0 && (await askAbout(taken, words.takenMeanwhile(taken.length), answers)) === 'skip') await skip(taken);
    sender.replaced = now.replaced;
    return isGone || differing.length + now.blocked.size > 0;
  }

  async function sendBatch(control: Control) {
    const batch = sender.chooseBatch([...rest]);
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
      hasSingleCopy = (await sender.send(batch, control, show)).singleCopy;
      for (const entry of batch) rest.delete(entry);
    } catch (error) {
      // After a cut, the next batch is smaller.
      const mayGoOn = hasCause(error, 'PATH_CONFLICT') ? await askAgain(control) : mayBeCut(error);
      if (!mayGoOn) throw error;
    }
  }

  async function run(control: Control): Promise<Report | undefined> {
    const countAdded = () => count - countFiles([...rest, ...skipped]);
    try {
      while (rest.size > 0) await sendBatch(control);
    } catch (error) {
      if (control.signal.aborted || !isUnanswered(error)) await sender.discard();
      const content = words.partly(countAdded(), count, place);
      if (control.signal.aborted) return countAdded() > 0 ? { tone: 'neutral', content, actions } : undefined;
      return { tone: 'bad', error: toError(error), content: (countAdded() > 0 || !isUnanswered(error)) && content };
    }
    const summary = skipped.length > 0 ? [words.partly(countAdded(), count, place), ' ', words.skipped] : words.done(count, place);
    const tone = hasSingleCopy ? 'warning' : skipped.length > 0 ? 'neutral' : 'good';
    return { tone, content: [summary, hasSingleCopy && ` ${text.add.singleCopy}`], actions };
  }

  target.follow?.();
  // Several drops in a row would cover the page with their reports. A failure must stay.
  for (const work of works.value) if (work.job.kind === 'folder' && work.report.value?.tone === 'good') work.dismiss();
  const upload = { name: suggestName(entries), href };
  startWork({ kind: 'folder', upload, title: words.running(count, place), attempt: text.folder.attempts.add, run });
}
