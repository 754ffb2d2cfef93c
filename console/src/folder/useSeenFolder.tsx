import { useState } from 'preact/hooks';
import { ApiError } from '../api/ApiError';
import type { Input } from '../api/client';
import type { FolderStep } from '../api/schema';
import { type Listed, parentOf } from '../content/entries';
import { text } from '../text';
import { STAY_OPEN } from '../ui/FormDialog';
import { Notice } from '../ui/Status';
import { notify } from '../ui/Toast';
import { Differences } from './Differences';
import { change, type Target } from './manager';
import { readNewest } from './newest';

type Steps = Input<FolderStep>[];

/** A name that is in the way has the same cause, but no condition names its path. */
const hasFailedCondition = (error: unknown, steps: Steps) =>
  error instanceof ApiError &&
  error.reason === 'PATH_CONFLICT' &&
  steps.some(({ conditions }) => conditions?.some(({ path }) => path === error.metadata?.path));

/**
 * Holds the version of a folder that a dialog shows, with the chosen entries and a directory in it. If the conditions of a change fail, it
 * moves on to the newest version and says what has changed, so that the dialog asks again.
 */
export function useSeenFolder(target: Target, chosen: Listed[] = []) {
  const [seen, setSeen] = useState<{ cid: string; entries: Listed[]; earlier?: { cid: string; isPinned: boolean } }>({
    cid: target.cid,
    entries: chosen,
  });
  const [directory, setDirectory] = useState(target.directory);

  async function showNewest() {
    const newest = await readNewest(target.folder);
    const entries: Listed[] = [];
    for (const { path } of seen.entries) {
      const entry = await newest.find(path);
      if (entry) entries.push(entry);
    }
    let present = directory;
    while (!(await newest.hasDirectory(present))) present = parentOf(present);
    const isPinned = newest.versions.some(({ cid, pinned }) => pinned && cid === seen.cid);
    setSeen({ cid: newest.cid, entries, earlier: { cid: seen.cid, isPinned } });
    setDirectory(present);
  }

  /** The messages name no files, because a purge of a file erases only its paths from the later versions. */
  async function apply(steps: Steps, message: string, onDone: (hasChanged: boolean) => void) {
    const result = await change(target.folder, steps, message).catch((error) => {
      if (!hasFailedCondition(error, steps)) throw error;
    });
    if (!result) return showNewest().then(() => STAY_OPEN);
    if (result.cid !== result.base) {
      notify([`${message}.`, ...result.warnings].join(' '));
      target.follow?.();
    }
    return onDone(result.cid !== result.base);
  }

  const { cid, entries, earlier } = seen;
  const notice = earlier && (
    <Notice tone="warning" role="alert">
      <p>{chosen.length > 0 && entries.length === 0 ? text.folder.allGone : text.folder.changedMeanwhile}</p>
      {earlier.isPinned && <Differences from={earlier.cid} to={cid} />}
    </Notice>
  );
  return { cid, entries, directory, setDirectory, notice, apply };
}
