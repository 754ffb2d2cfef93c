import { FolderOpen } from 'lucide';
import { useState } from 'preact/hooks';
import type { ContentEntry } from '../api/schema';
import { stream } from '../api/stream';
import { withQuery } from '../links';
import { useTask } from '../state/useCall';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Segments } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { Empty } from '../ui/layout';
import { Paged } from '../ui/Pager';
import { splitPath } from './contentLinks';
import { EntryRow, EntryTile, isFolder, isImage } from './FolderEntry';

const FIRST_LIMIT = 500;
const ROWS_PER_PAGE = 50;

// A tile loads its whole image, because the peers make no thumbnails.
const TILES_PER_PAGE = 24;

const byName = new Intl.Collator(undefined, { numeric: true }).compare;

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

/** Shows a grid if at least half of the entries are images, and otherwise a list. The URL holds the user's own choice. */
function Entries({ cid, path, entries }: { cid: string; path: string; entries: ContentEntry[] }) {
  const [query, setQuery] = useUrlQuery();
  const images = entries.filter(isImage).length;
  const isGrid = images > 0 && (query.view ? query.view === 'grid' : images * 2 >= entries.length);
  const [view, Item] = isGrid ? ['grid', EntryTile] : ['list', EntryRow];
  return (
    <>
      {images > 0 && (
        <div class="toolbar row apart">
          <small>{text.content.images(images)}</small>
          <Segments label={text.content.view} options={text.content.views} value={view} onChange={(view) => setQuery({ view }, true)} />
        </div>
      )}
      <Paged name="entries" items={entries} size={isGrid ? TILES_PER_PAGE : ROWS_PER_PAGE}>
        {(page) => (
          <ul class={isGrid ? 'tiles' : 'entries'}>
            {page.map((entry) => (
              <Item key={entry.name} cid={cid} path={[...splitPath(path), entry.name].join('/')} entry={entry} />
            ))}
          </ul>
        )}
      </Paged>
    </>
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
            <Entries cid={cid} path={path} entries={entries} />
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
