import { signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import type { Pin } from '../api/schema';
import { ItemNotice } from '../bulk/ItemList';
import { joinPath } from '../content/entries';
import { EntryRow } from '../content/FolderEntry';
import { shortId } from '../format';
import { linkToContent } from '../links';
import { useKept } from '../state/visits';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { Card } from '../ui/layout';
import { FileSearch } from './FileSearch';
import { hasFoundFiles } from './filter';

const FIRST_SHOWN = 5;

const words = text.pins.files;

const nameOf = (pin: Pin) => pin.name.trim().slice(0, 200) || shortId(pin.cid);

/** Shows the files within pins whose names match the text of the search field. */
export function FoundFiles() {
  const { query = '', owner } = useLocation().query;
  const search = useKept('files', () => new FileSearch(query, owner));
  const showsAll = useKept('all files', () => signal(false));
  useLayoutEffect(() => {
    if (search.state.peek().phase === 'searching') void search.resume();
    return search.leave;
  }, [search]);

  const { results, searched, total, phase, error } = search.state.value;
  const found = results.flatMap(({ pin, entries }) => (pin ? entries.map((entry) => ({ pin, entry })) : []));
  useLayoutEffect(() => {
    hasFoundFiles.value = found.length > 0;
    return () => {
      hasFoundFiles.value = false;
    };
  }, [found.length > 0]);
  const failed = results.flatMap(({ pin, error }) => (pin && error ? [pin] : []));
  const crowded = results.flatMap(({ pin, more }) => (pin && more ? [pin] : []));
  const isCut = !showsAll.value && found.length > FIRST_SHOWN;
  const progress = (
    <>
      <small>{phase === 'done' ? words.found(found.length, crowded.length > 0) : words.searched(Math.min(searched, total), total)}</small>
      {phase === 'searching' && searched > 0 && <Button onClick={search.pause}>{words.pause}</Button>}
      {phase === 'paused' && !error && <Button onClick={search.resume}>{words.resume}</Button>}
    </>
  );
  return (
    <Card title={words.title} actions={progress}>
      {found.length > 0 && (
        <ul class="entries">
          {found.slice(0, isCut ? FIRST_SHOWN : undefined).map(({ pin, entry }) => (
            <EntryRow
              key={joinPath(pin.cid, entry.directory, entry.name)}
              place={{ cid: pin.cid, linkTo: (path) => linkToContent(pin, { path }) }}
              entry={{ ...entry, path: joinPath(entry.directory, entry.name) }}
              where={joinPath(nameOf(pin), entry.directory)}
            />
          ))}
        </ul>
      )}
      {(isCut || crowded.length > 0) && (
        <footer class="row">
          {isCut && (
            <Button
              onClick={() => {
                showsAll.value = true;
              }}
            >
              {words.showAll(found.length)}
            </Button>
          )}
          {crowded.slice(0, isCut ? 1 : undefined).map((pin) => (
            <a key={pin.cid} href={linkToContent(pin, { find: query })}>
              {words.allIn(nameOf(pin))}
            </a>
          ))}
        </footer>
      )}
      <ItemNotice tone="neutral" items={failed} says={words.failed} />
      {error && <Failure attempt={text.attempts.load} error={error} onRetry={search.resume} />}
    </Card>
  );
}
