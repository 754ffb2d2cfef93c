import { ArchiveRestore, RefreshCw, SearchX } from 'lucide';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { links } from '../links';
import { later } from '../shell/later';
import { changes } from '../state/changes';
import { seesCluster } from '../state/cluster';
import { isLocked } from '../state/polling';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { Icon } from '../ui/Icon';
import { Loading } from '../ui/Loaded';
import { Empty, Page } from '../ui/layout';
import { OwnUsage } from '../users/Usage';
import { hasFoundFiles, searchesFiles } from './filter';
import { NoPins, OnlySites } from './NoPins';
import { PinFilters } from './PinFilters';
import { PinTable } from './PinTable';
import type { PinWindow } from './PinWindow';
import { Selection } from './Selection';
import { SelectionBar } from './SelectionBar';
import { usePinWindow } from './usePinWindow';

const FoundFiles = later('FoundFiles');

function SearchProgress({ list }: { list: PinWindow }) {
  const { rows, offset, next, searched, total, phase } = list.state.value;
  if (phase === 'idle') return <small>{text.pins.found(offset + rows.length, next !== undefined)}</small>;
  return (
    <div class="row">
      {total > 0 && <small>{text.pins.searched(Math.min(searched, total), total)}</small>}
      <Button onClick={phase === 'loading' ? list.stop : list.resume}>{phase === 'loading' ? text.stop : text.pins.resume}</Button>
    </div>
  );
}

export const PinsPage = () => (isLocked.value ? null : <PinList />);

function PinList() {
  const { url, query } = useLocation();
  const [list, reload] = usePinWindow();
  const selection = useMemo(() => new Selection(list.filter), [url]);
  useLayoutEffect(() => selection.stop, [selection]);

  const { rows, next, total, omitted, oldVersions, phase, error } = list.state.value;
  const isSearch = Boolean(query.query || query.status || query.peer || query.owner);
  const added = changes.value.added - list.addedAtStart;
  const nothing = hasFoundFiles.value ? (
    <p class="toolbar muted">{text.pins.onlyFiles}</p>
  ) : isSearch || total > omitted ? (
    <Empty
      icon={SearchX}
      actions={
        <a class="button" href={links.pins()}>
          {text.pins.clearSearch}
        </a>
      }
    >
      {text.pins.noMatch(query.query)}
      {query.query?.includes('=') && ` ${text.pins.wholeValues}`}
    </Empty>
  ) : omitted > 0 ? (
    <OnlySites />
  ) : (
    <NoPins />
  );
  return (
    <Page
      title={text.pins.title}
      actions={
        <>
          {added > 0 && (
            <Button icon={RefreshCw} onClick={reload}>
              {text.pins.showNew(added)}
            </Button>
          )}
          <a class="button" href={links.removedPins}>
            <Icon shape={ArchiveRestore} />
            {text.restore.title}
          </a>
        </>
      }
    >
      {!seesCluster.value && <OwnUsage />}
      {searchesFiles(query) && <FoundFiles />}
      <div class="card">
        <div class="toolbar row apart">
          <PinFilters hiddenSitePins={omitted} hiddenVersions={oldVersions} />
          {isSearch ? <SearchProgress list={list} /> : total > omitted && <small>{text.pins.total(total - omitted - oldVersions)}</small>}
        </div>
        <SelectionBar selection={selection} />
        {rows.length > 0 ? (
          <PinTable list={list} selection={selection} />
        ) : next === undefined ? (
          nothing
        ) : (
          phase !== 'stopped' && <Loading />
        )}
        {error && <Failure attempt={text.attempts.load} error={error} onRetry={list.resume} />}
      </div>
    </Page>
  );
}
