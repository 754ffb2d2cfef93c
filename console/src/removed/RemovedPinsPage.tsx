import { ArchiveRestore } from 'lucide';
import { useLayoutEffect, useState } from 'preact/hooks';
import { shortId, visible } from '../format';
import { mayPin, seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Checkbox, TextField } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { Empty, Page } from '../ui/layout';
import { Pager, usePages } from '../ui/Pager';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { PinLink, Time } from '../ui/values';
import { PurgeButton } from './PurgeButton';
import { RestoreButton } from './RestoreButton';
import { RestoreRecentDialog } from './RestoreRecentDialog';
import { isRoot, type Removal, toItems } from './removals';
import { SpareCopies } from './SpareCopies';
import { useRestoredOwners } from './useRestoredOwners';

/** A pin that is restored and removed again is a new row, which is not ticked. */
const keyOf = ({ pin, removeTime }: Removal) => `${pin.cid} ${removeTime}`;

interface TableProps {
  rows: Removal[];
  chosen: ReadonlySet<string>;
  onChoose: (rows: Removal[], isChosen: boolean) => void;
}

const RemovedTable = ({ rows, chosen, onChoose }: TableProps) => (
  <Table
    rows={rows}
    rowKey={({ pin }) => pin.cid}
    columns={[
      {
        title: text.columns.name,
        cell: (row) => (
          <div class="choosable">
            {mayPin.value && toItems(row).length > 0 && (
              <Checkbox
                hidesLabel
                label={text.pins.select(visible(row.pin.name.slice(0, 200)) || row.pin.cid)}
                value={chosen.has(keyOf(row))}
                onChange={(isOn) => onChoose([row], isOn)}
              />
            )}
            <PinLink cid={row.pin.cid} name={row.pin.name} />
          </div>
        ),
      },
      { title: text.columns.cid, cell: ({ pin }) => <code title={pin.cid}>{shortId(pin.cid)}</code> },
      rows.some(({ pin, stillPinned }) => stillPinned || pin.owners.length > 0) && {
        title: text.restore.owners,
        cell: ({ pin, stillPinned }) => (
          <>
            <UserText>{pin.owners.join(', ')}</UserText> {stillPinned && <small>{text.restore.stillPinned}</small>}
          </>
        ),
      },
      rows.some(({ remover }) => remover) && { title: text.restore.remover, cell: ({ remover }) => <UserText>{remover}</UserText> },
      { title: text.restore.removed, cell: ({ removeTime }) => <Time isInList value={removeTime} /> },
    ]}
  />
);

export function RemovedPinsPage() {
  const [{ filter = '', owner = '' }, setQuery] = useUrlQuery();
  const pages = usePages('removed');
  const [chosen, setChosen] = useState<TableProps['chosen']>(new Set());
  // A filter can cost the peer a pass over all removals.
  const request = { query: filter, owner: owner.trim(), newestFirst: true, pageSize: 100, pageToken: pages.token };
  const list = useCall('RemovedPinService/ListRemovedPins', request, filter || owner ? 120_000 : 15_000);
  const rows = list.data?.removedPins.filter(isRoot) ?? [];
  // A restore or a purge can empty the last page, which says nothing about the pages before it.
  const isPastEnd = list.data !== undefined && rows.length === 0 && !list.data.nextPageToken && pages.tokens.length > 0;
  useLayoutEffect(() => {
    if (isPastEnd) pages.setTokens(pages.tokens.slice(0, -1));
  }, [isPastEnd, pages.token]);
  // Only rows in view count, so a filter or another page cannot hide what is restored or purged.
  const ticked = rows.filter((row) => chosen.has(keyOf(row)));
  const items = ticked.flatMap(toItems);

  function choose(changed: Removal[], isChosen: boolean) {
    const next = new Set(chosen);
    for (const row of changed) {
      if (isChosen) next.add(keyOf(row));
      else next.delete(keyOf(row));
    }
    setChosen(next);
  }

  function search(typed: string) {
    pages.setTokens([]);
    setQuery({ filter: typed }, true);
  }

  function selectOwner(typed: string) {
    pages.setTokens([]);
    setChosen(new Set());
    setQuery({ owner: typed }, true);
  }

  const shown = useRestoredOwners(rows);
  return (
    <Page
      title={text.restore.title}
      actions={
        mayPin.value && <Button onClick={() => openDialog(<RestoreRecentDialog owner={owner.trim()} />)}>{text.restore.open}</Button>
      }
    >
      <p class="muted">{text.restore.meaning}</p>
      <div class="card">
        <div class="toolbar row apart">
          <TextField hidesLabel label={text.restore.filter} placeholder={text.restore.filter} value={filter} onChange={search} />
          {seesCluster.value && (
            <TextField
              hidesLabel
              label={text.restore.ownerFilter}
              placeholder={text.restore.ownerFilter}
              value={owner}
              onChange={selectOwner}
            />
          )}
          {mayPin.value && (
            <div class="row">
              <Checkbox
                label={text.restore.selectPage}
                value={rows.length > 0 && rows.every((row) => chosen.has(keyOf(row)))}
                onChange={(isOn) => choose(rows, isOn)}
              />
              <RestoreButton kind="primary" items={items} label={text.restore.restoreSelected(items.length)} />
              <PurgeButton removals={ticked} />
            </div>
          )}
        </div>
        <Loaded query={list}>
          {({ nextPageToken }) =>
            rows.length > 0 || nextPageToken ? (
              <RemovedTable rows={shown} chosen={chosen} onChoose={choose} />
            ) : (
              <Empty icon={ArchiveRestore}>
                {filter || owner ? text.restore.noMatch : text.restore.none}
                {owner && ` ${text.restore.exactOwner}`}
              </Empty>
            )
          }
        </Loaded>
        <Pager pages={pages} next={list.data?.nextPageToken} />
      </div>
      {seesCluster.value && <SpareCopies />}
    </Page>
  );
}
