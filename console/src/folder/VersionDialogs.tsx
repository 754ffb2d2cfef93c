import { useState } from 'preact/hooks';
import { hasCause } from '../api/ApiError';
import { call } from '../api/client';
import { callOnce } from '../api/lostAnswers';
import type { Folder, FolderVersion } from '../api/schema';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { InfoDialog } from '../ui/Dialog';
import { FormDialog, STAY_OPEN } from '../ui/FormDialog';
import { Loaded } from '../ui/Loaded';
import { Notice } from '../ui/Status';
import { notify } from '../ui/Toast';
import { Differences } from './Differences';
import { PathList } from './PathList';

const words = text.folder.versions;

interface Props {
  folder: Folder;
  version: FolderVersion;
}

/** Compares a version with the one that it follows. If one of them is unpinned, only the paths in its record are known. */
export function ChangesDialog({ folder: { name, owner }, version }: Props) {
  // The ID of a version is the token of the page that begins after it.
  const older = useCall('FolderService/ListFolderVersions', { folder: name, owner, pageToken: version.id });
  return (
    <InfoDialog title={words.changesOf(version.number)}>
      <Loaded query={older}>
        {({ versions }) => {
          const parent = versions.find(({ id }) => id === version.parents[0]);
          return parent?.pinned && version.pinned ? (
            <Differences from={parent.cid} to={version.cid} />
          ) : (
            <>
              <p>{words.onlyPaths}</p>
              <PathList paths={version.paths} max={version.paths.length} />
            </>
          );
        }}
      </Loaded>
    </InfoDialog>
  );
}

export function RollBackDialog({ folder, version, onDone }: Props & { onDone: () => void }) {
  const [{ name, owner, heads }, setSeen] = useState(folder);
  const [head] = heads;
  async function rollBack() {
    const message = words.wentBack(version.number);
    const expectedHeads = heads.map(({ id }) => id);
    try {
      await callOnce('FolderService/RollBackFolder', { folder: name, owner, version: version.id, message, expectedHeads });
    } catch (error) {
      if (!hasCause(error, 'VERSION_CONFLICT')) throw error;
      setSeen((await call('FolderService/ListFolderVersions', { folder: name, owner, pageSize: 1 })).folder ?? folder);
      return STAY_OPEN;
    }
    notify(`${message}.`);
    return onDone();
  }
  return (
    <FormDialog title={words.backTitle(version.number)} attempt={text.attempts.rollBack} confirm={words.backConfirm} action={rollBack}>
      {heads !== folder.heads && (
        <Notice tone="warning" role="alert">
          {text.folder.changedMeanwhile}
        </Notice>
      )}
      <p>{words.backMeaning}</p>
      {heads.length > 1 && <Notice tone="warning">{words.backChooses}</Notice>}
      {head?.pinned && <Differences from={head.cid} to={version.cid} />}
    </FormDialog>
  );
}

export function MergeDialog({ folder: { name: folder, owner } }: Pick<Props, 'folder'>) {
  const plan = useCall('FolderService/MergeFolder', { folder, owner, dryRun: true });
  const merge = () => call('FolderService/MergeFolder', { folder, owner }).then(() => notify(words.merged));
  return (
    <FormDialog title={words.mergeTitle} attempt={text.folder.attempts.merge} confirm={words.merge} isBlocked={!plan.data} action={merge}>
      <p>{words.mergeMeaning}</p>
      <Loaded query={plan}>
        {({ conflicts, conflictCount }) =>
          conflictCount > 0 && (
            <Notice tone="warning">
              <p>{words.conflicts(conflictCount)}</p>
              <PathList paths={conflicts} max={20} />
            </Notice>
          )
        }
      </Loaded>
    </FormDialog>
  );
}
