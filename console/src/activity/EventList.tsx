import { Activity, RefreshCw } from 'lucide';
import { useState } from 'preact/hooks';
import type { RequestOf } from '../api/client';
import type { Event } from '../api/schema';
import { links } from '../links';
import { RestoreButton } from '../removed/RestoreButton';
import { RestoreGroupButton } from '../removed/RestoreGroupButton';
import { changes } from '../state/changes';
import { mayManage } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Loaded } from '../ui/Loaded';
import { Empty } from '../ui/layout';
import { Pager, usePages } from '../ui/Pager';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Absent, Time } from '../ui/values';
import { EventSentence } from './EventSentence';

function EventTable({ events, filter }: { events: Event[]; filter: RequestOf<'EventService/ListEvents'> }) {
  const cids = events.filter(({ type }) => type === 'pin.removed').map(({ cid }) => cid);
  const { data } = useCall('PinService/BatchGetPinStatuses', mayManage.value && cids.length > 0 && { cids }, 15_000);
  function undo(event: Event) {
    const isPinned = data?.statuses.some((status) => status.cid === event.cid && status.found) ?? false;
    if (event.similarCount > 0) return <RestoreGroupButton event={event} filter={filter} isPinned={isPinned} />;
    return isPinned ? <Absent>{text.restore.pinnedAgain}</Absent> : <RestoreButton items={[{ cid: event.cid, name: event.name }]} />;
  }
  return (
    <Table
      rows={events}
      rowKey={(event) => event.id}
      columns={[
        { title: text.columns.event, kind: 'wide', cell: (event) => <EventSentence event={event} /> },
        events.some(({ author }) => author) && {
          title: text.columns.user,
          cell: ({ author }) =>
            author && (
              <a class="name" href={links.activity({ author })}>
                <UserText>{author}</UserText>
              </a>
            ),
        },
        events.some(({ authorKeyId }) => authorKeyId) && {
          title: text.keys.key,
          cell: ({ authorKeyId }) => <code class="key-id">{authorKeyId}</code>,
        },
        { title: text.columns.time, cell: (event) => <Time isInList value={event.eventTime} /> },
        mayManage.value &&
          cids.length > 0 && { title: text.columns.actions, kind: 'actions', cell: (event) => event.type === 'pin.removed' && undo(event) },
      ]}
    />
  );
}

export function EventList({ filter }: { filter: RequestOf<'EventService/ListEvents'> }) {
  const pages = usePages('events');
  const [seen, setSeen] = useState(changes.value.all);
  const list = useCall('EventService/ListEvents', { ...filter, pageSize: 50, pageToken: pages.token });

  function showNew() {
    setSeen(changes.value.all);
    pages.setTokens([]);
    list.reload();
  }

  return (
    <>
      {changes.value.all > seen && (
        <div class="news">
          <Button icon={RefreshCw} onClick={showNew}>
            {text.activity.showNew(changes.value.all - seen)}
          </Button>
        </div>
      )}
      <Loaded query={list}>
        {({ events, nextPageToken }) =>
          events.length > 0 ? (
            <EventTable events={events} filter={filter} />
          ) : (
            <Empty icon={Activity}>
              {nextPageToken ? text.activity.noneHere : filter.name ? text.activity.noMatch : text.activity.none}
            </Empty>
          )
        }
      </Loaded>
      <Pager pages={pages} next={list.data?.nextPageToken} />
    </>
  );
}
