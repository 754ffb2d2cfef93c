import { FolderOpen, SearchX } from 'lucide';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { EntrySelectionBar, FolderButtons } from '../folder/FolderActions';
import type { Manager } from '../folder/manager';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { Checkbox, Segments, TextField } from '../ui/fields';
import { Loading } from '../ui/Loaded';
import { Empty } from '../ui/layout';
import { isImage, type Listed, type Place } from './entries';
import { EntryRow, EntryTile } from './FolderEntry';
import { FIRST_PAGE, type Listing, useListing } from './Listing';
import { useVisibleItems } from './useVisibleItems';

const LOOKAHEAD = 200;
const LONG_LIST = 50;
const TYPING_PAUSE = 300;

const words = text.content;

interface Selection {
  paths: ReadonlySet<string>;
  set: (paths: ReadonlySet<string>) => void;
}

function Entries({ place, listing, isGrid, selection }: { place: Place; listing: Listing; isGrid: boolean; selection?: Selection }) {
  const { entries, isWhole, error } = listing.state.value;
  const { frame, style, start, end } = useVisibleItems(entries.length);
  useEffect(() => {
    if (!error && end > entries.length - LOOKAHEAD) void listing.extend();
  }, [listing, end, entries]);

  function toggle({ path }: Listed) {
    const paths = new Set(selection?.paths);
    if (!paths.delete(path)) paths.add(path);
    selection?.set(paths);
  }

  const Item = isGrid ? EntryTile : EntryRow;
  return (
    <div ref={frame} class="window" style={style}>
      <ul class={isGrid ? 'tiles' : 'entries'}>
        {entries.slice(start, end).map((entry, i) => (
          <Item
            key={entry.path}
            place={{ ...place, cid: listing.cid }}
            entry={entry}
            where={listing.find ? `/${entry.directory}` : undefined}
            position={{ 'aria-posinset': start + i + 1, 'aria-setsize': isWhole ? entries.length : -1 }}
            choice={selection && { value: selection.paths.has(entry.path), onChange: () => toggle(entry) }}
          />
        ))}
      </ul>
    </div>
  );
}

/** Puts the text into the URL after a pause in typing, because each search reads the whole folder. */
function FindField({ value, onChange }: { value: string; onChange: (value: string) => void }) {
  const [typed, setTyped] = useState(value);
  useLayoutEffect(() => setTyped((last) => (last.trim() === value ? last : value)), [value]);
  useEffect(() => {
    if (typed.trim() === value) return;
    const timer = setTimeout(() => onChange(typed.trim()), TYPING_PAUSE);
    return () => clearTimeout(timer);
  }, [typed, value]);
  return <TextField hidesLabel label={words.find} placeholder={words.find} value={typed} onChange={setTyped} />;
}

/** Shows a grid if at least half of the first entries are images, and otherwise a list. The URL holds the user's own choice. */
export function FolderList({ place, path, manager }: { place: Place; path: string; manager?: Manager }) {
  const [{ view, find = '', files }, setQuery] = useUrlQuery();
  const listing = useListing(place.cid, path, find);
  const { entries, isWhole, error } = listing.state.value;
  const [paths, setPaths] = useState<ReadonlySet<string>>(new Set());
  const [isCollecting, setCollecting] = useState(false);
  const clear = () => setPaths(new Set());
  useLayoutEffect(clear, [find, files]);

  async function selectAll() {
    setCollecting(true);
    if (await listing.extendTo(Number.POSITIVE_INFINITY)) setPaths(new Set(listing.state.peek().entries.map((entry) => entry.path)));
    setCollecting(false);
  }

  if (files === 'hide') {
    return (
      <div class="toolbar row">
        <Button onClick={() => setQuery({ files: '' }, true)}>{words.showFiles}</Button>
      </div>
    );
  }
  const first = entries.slice(0, FIRST_PAGE);
  const images = find ? 0 : first.filter(isImage).length;
  const isGrid = images > 0 && (view ? view === 'grid' : images * 2 >= first.length);
  const selected = paths.size > 0 ? entries.filter((entry) => paths.has(entry.path)) : [];
  return (
    <>
      <div class="toolbar row apart">
        <FindField value={find} onChange={(find) => setQuery({ find }, true)} />
        {manager && <FolderButtons manager={manager} />}
      </div>
      {entries.length > 0 && (
        <div class="toolbar row apart">
          <div class="row">
            {manager && (
              <Checkbox
                label={words.selectAll}
                value={isCollecting || (isWhole && selected.length === entries.length)}
                onChange={(isOn) => (isOn ? selectAll() : clear())}
              />
            )}
            <small>{words.count(entries.length, isWhole)}</small>
          </div>
          <div class="row">
            {entries.length > LONG_LIST && <Button onClick={() => setQuery({ files: 'hide' }, true)}>{words.hideFiles}</Button>}
            {images > 0 && (
              <Segments
                label={words.view}
                options={words.views}
                value={isGrid ? 'grid' : 'list'}
                onChange={(view) => setQuery({ view }, true)}
              />
            )}
          </div>
        </div>
      )}
      {entries.length > 0 && (
        <Entries
          key={`${isGrid} ${find}`}
          place={place}
          listing={listing}
          isGrid={isGrid}
          selection={manager && { paths, set: setPaths }}
        />
      )}
      {isWhole && entries.length === 0 && (
        <Empty icon={find ? SearchX : FolderOpen}>{find ? words.noMatch(find) : manager ? words.emptyInviting : words.emptyFolder}</Empty>
      )}
      {error ? <Failure attempt={text.attempts.load} error={error} onRetry={listing.extend} /> : !isWhole && <Loading />}
      {manager && selected.length > 0 && <EntrySelectionBar manager={manager} entries={selected} onDone={clear} />}
    </>
  );
}
