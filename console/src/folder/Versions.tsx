import { useLocation } from 'preact-iso';
import type { Folder, FolderVersion } from '../api/schema';
import { links } from '../links';
import { mayPin } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';
import { Card } from '../ui/layout';
import { Pager, usePages } from '../ui/Pager';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Absent, Time } from '../ui/values';
import { PathList } from './PathList';
import { ChangesDialog, RollBackDialog } from './VersionDialogs';

const PAGE_SIZE = 10;

const words = text.folder.versions;

const isNewest = ({ heads }: Folder, { id }: FolderVersion) => heads[0]?.id === id;

function Title({ folder, version }: { folder: Folder; version: FolderVersion }) {
  const { number, pinned, cid } = version;
  const href = isNewest(folder, version) ? links.folder({ name: folder.name, owner: folder.owner }) : links.pin(cid);
  return (
    <>
      {pinned ? <a href={href}>{words.number(number)}</a> : words.number(number)}{' '}
      {folder.heads.some(({ id }) => id === version.id) && <span class="tag">{words.newest}</span>}
      {version.kept && <span class="tag">{words.kept}</span>}
      {pinned && version.ended && <span class="tag">{words.ended}</span>}
      {!pinned && <span class="tag">{words.unpinned}</span>}
    </>
  );
}

const Summary = ({ version: { message, kind, paths } }: { version: FolderVersion }) => (
  <>
    {message ? <UserText>{message.replaceAll('\n', '; ').slice(0, 300)}</UserText> : words.kinds[kind]}
    {paths.some(Boolean) && <PathList paths={paths} max={3} />}
  </>
);

/** Lists the versions of a folder with what each has changed, and offers the way back to those that are pinned. */
export function Versions({ name, owner }: { name: string; owner: string }) {
  const { path, route } = useLocation();
  const pages = usePages('versions');
  const query = useCall('FolderService/ListFolderVersions', { folder: name, owner, pageSize: PAGE_SIZE, pageToken: pages.token }, 5000);
  // The directory that is shown may be missing in the other version.
  const showNewest = () => location.pathname === path && route(links.folder({ name, owner }), path === links.folder());

  function offer(folder: Folder, version: FolderVersion) {
    const isPresent = folder.heads.length === 1 && folder.heads[0]?.cid === version.cid;
    return (
      <div class="row end">
        {version.parents.length > 0 && (
          <Button onClick={() => openDialog(<ChangesDialog folder={folder} version={version} />)}>{words.changes}</Button>
        )}
        {mayPin.value && version.pinned && !isPresent && (
          <Button onClick={() => openDialog(<RollBackDialog folder={folder} version={version} onDone={showNewest} />)}>{words.back}</Button>
        )}
      </div>
    );
  }

  return (
    <Card title={words.title}>
      <Loaded query={query}>
        {({ folder, versions, nextPageToken }) =>
          folder && (
            <>
              <Table
                rows={versions}
                rowKey={({ id }) => id}
                columns={[
                  { title: words.version, cell: (version) => <Title folder={folder} version={version} /> },
                  { title: words.change, cell: (version) => <Summary version={version} /> },
                  { title: words.made, cell: ({ createTime }) => <Time isInList value={createTime} /> },
                  versions.some(({ author }) => author) && {
                    title: words.author,
                    cell: ({ author }) => (author ? <UserText>{author}</UserText> : <Absent />),
                  },
                  { title: text.columns.actions, kind: 'actions', cell: (version) => offer(folder, version) },
                ]}
              />
              <Pager pages={pages} next={nextPageToken} />
            </>
          )
        }
      </Loaded>
    </Card>
  );
}
