import { File, Folder, FolderOpen, Link } from 'lucide';
import { useState } from 'preact/hooks';
import type { ContentEntry } from '../api/schema';
import { stream } from '../api/stream';
import { bytes, visible } from '../format';
import { links, withQuery } from '../links';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { CopyButton } from '../ui/CopyButton';
import { Icon } from '../ui/Icon';
import { Loaded } from '../ui/Loaded';
import { Empty } from '../ui/layout';
import { Paged } from '../ui/Pager';
import { UserText } from '../ui/UserText';
import { DownloadButton } from './ContentButtons';
import { splitPath } from './contentLinks';

const FIRST_LIMIT = 500;
const PAGE_SIZE = 50;

const byName = new Intl.Collator(undefined, { numeric: true }).compare;
const isFolder = (entry: ContentEntry) => entry.type === 'ENTRY_TYPE_DIRECTORY';

/** Reads no more than a limit, because the peer may have to fetch a block for each entry. */
async function list(cid: string, path: string, limit: number, cancel: AbortSignal) {
  const entries: ContentEntry[] = [];
  const stop = new AbortController();
  const url = withQuery(`content/${encodeURIComponent(cid)}/entries`, { path });
  for await (const entry of stream<ContentEntry>(url, { signal: AbortSignal.any([cancel, stop.signal]) })) {
    if (entries.length === limit) {
      stop.abort();
      break;
    }
    entries.push(entry);
  }
  entries.sort((a, b) => Number(isFolder(b)) - Number(isFolder(a)) || byName(a.name, b.name));
  return { entries, hasMore: stop.signal.aborted };
}

function Entry({ cid, path, entry }: { cid: string; path: string; entry: ContentEntry }) {
  const isLink = entry.type === 'ENTRY_TYPE_SYMLINK';
  return (
    <li>
      <Icon shape={isFolder(entry) ? Folder : isLink ? Link : File} />
      <a class="name" href={links.pin(cid, path)}>
        <UserText>{entry.name}</UserText>
      </a>
      <small>{isFolder(entry) ? text.content.folder : isLink ? text.content.link : bytes(entry.sizeBytes)}</small>
      <CopyButton label={text.pins.copyCid(visible(entry.name))} value={() => entry.cid} />
      <DownloadButton kind="quiet" cid={cid} path={path} label={text.content.downloadEntry(visible(entry.name))} />
    </li>
  );
}

export function FolderList({ cid, path }: { cid: string; path: string }) {
  const [limit, setLimit] = useState(FIRST_LIMIT);
  const listing = useTask(String(limit), (signal) => list(cid, path, limit, signal));
  return (
    <Loaded query={listing}>
      {({ entries, hasMore }) =>
        entries.length === 0 ? (
          <Empty icon={FolderOpen}>{text.content.emptyFolder}</Empty>
        ) : (
          <>
            <Paged items={entries} size={PAGE_SIZE}>
              {(page) => (
                <ul class="entries">
                  {page.map((entry) => (
                    <Entry key={entry.name} cid={cid} path={[...splitPath(path), entry.name].join('/')} entry={entry} />
                  ))}
                </ul>
              )}
            </Paged>
            {hasMore && (
              <footer class="row apart">
                <small>{text.content.partial(entries.length)}</small>
                <Button onClick={() => setLimit(limit * 4)}>{text.content.showMore}</Button>
              </footer>
            )}
          </>
        )
      }
    </Loaded>
  );
}
