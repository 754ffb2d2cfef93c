import { Undo2 } from 'lucide';
import type { Item } from '../api/batches';
import { call, type RequestOf } from '../api/client';
import type { Event } from '../api/schema';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Absent } from '../ui/values';
import { checkRestores, RestoreDialog } from './restore';

/** A larger group is read only when its button is pressed. */
const MAX_WATCHED = 1000;

type Filter = RequestOf<'EventService/ListEvents'>;

const groupOf = ({ type, change, author, eventTime }: Event) => JSON.stringify([type, change, author, eventTime?.slice(0, 16)]);

/** Returns the pins of an event and of the older events that it stands for in a grouped list. */
async function listGroup(event: Event, filter: Filter, signal: AbortSignal) {
  const members: Item[] = [];
  const size = event.similarCount + 1;
  const request = { ...filter, types: [event.type], author: event.author, group: false, pageSize: Math.min(size, 1000) };
  for (let pageToken = event.id; pageToken && members.length < size;) {
    const page = await call('EventService/ListEvents', { ...request, pageToken }, signal);
    members.push(...page.events.filter((other) => groupOf(other) === groupOf(event)));
    pageToken = page.nextPageToken;
  }
  // A CID can have been removed twice within the minute.
  return [...new Map(members.slice(0, size).map(({ cid, name }) => [cid, { cid, name }])).values()];
}

/** Restores all pins of a row of the activity that ends in "and 14 more". */
export function RestoreGroupButton({ event, filter, isPinned }: { event: Event; filter: Filter; isPinned: boolean }) {
  const load = (signal: AbortSignal) => listGroup(event, filter, signal);
  const isWatched = isPinned && event.similarCount < MAX_WATCHED;
  const left = useTask(`${event.id} ${isWatched}`, isWatched && (async (signal) => checkRestores(await load(signal), signal)), 60_000).data
    ?.done.length;
  if (isWatched && left === 0) return <Absent>{text.restore.noneLeft}</Absent>;
  return (
    <Button icon={Undo2} onClick={() => openDialog(<RestoreDialog load={load} />)}>
      {text.restore.restoreGroup((isWatched && left) || event.similarCount + 1)}
    </Button>
  );
}
