import { useLocation } from 'preact-iso';
import { hasStatus } from '../api/ApiError';
import { call } from '../api/client';
import { NotPinned } from '../pin/NotPinned';
import { PinActions } from '../pin/PinActions';
import { PinDetails } from '../pin/PinPage';
import { mayPin } from '../state/cluster';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';
import { Page } from '../ui/layout';
import { Notice } from '../ui/Status';
import { MergeDialog } from './VersionDialogs';
import { Versions } from './Versions';

const words = text.folder.versions;

async function loadNewest(name: string, owner: string, signal: AbortSignal) {
  const { folder } = await call('FolderService/ListFolderVersions', { folder: name, owner, pageSize: 1 }, signal);
  const head = folder?.heads[0];
  return { folder, head, pin: head?.pinned ? await call('PinService/GetPin', { cid: head.cid }, signal) : undefined };
}

/** Shows the newest version of a folder, also after it has changed. The name is in the query, because it may contain any character. */
export function FolderPage() {
  const { name = '', owner = '' } = useLocation().query;
  const key = JSON.stringify([name, owner]);
  const query = useTask(key, (signal) => loadNewest(name, owner, signal), 2000);
  const data = hasStatus(query.error, 404) ? undefined : query.data;
  return (
    <Page key={key} title={name} actions={data?.pin && <PinActions pin={data.pin} />}>
      <Loaded query={{ ...query, data }}>
        {({ folder, head, pin }) => (
          <>
            {folder && folder.heads.length > 1 && (
              <Notice
                tone="warning"
                actions={mayPin.value && <Button onClick={() => openDialog(<MergeDialog folder={folder} />)}>{words.merge}</Button>}
              >
                {words.diverged(folder.heads.length)}
              </Notice>
            )}
            {pin ? (
              <PinDetails pin={pin} />
            ) : (
              <>
                {head && <NotPinned cid={head.cid} />}
                <Versions name={name} owner={owner} />
              </>
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}
