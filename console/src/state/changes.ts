import { effect, signal } from '@preact/signals';
import type { WatchEventsResponse } from '../api/schema';
import { stream } from '../api/stream';
import { role } from './cluster';
import { isActive, poll } from './polling';

type Counts = { added: number; all: number };
type Message = { type: 'claim'; rank: number } | { type: 'release' } | { type: 'events'; counts: Counts; cursor: string };

/** The events since this tab was opened. */
export const changes = signal<Counts>({ added: 0, all: 0 });

// Browsers allow six connections to a host. So only the tab that was shown last has a stream, and it passes the counts on.
const tabs = new BroadcastChannel('changes');
const broadcast = (message: Message) => tabs.postMessage(message);
const isRelieved = signal(false);
let rank = 0;
let cursor = '';

function receive(message: Message) {
  if (message.type === 'release') isRelieved.value = false;
  if (message.type === 'claim' && message.rank > rank && isActive.value) isRelieved.value = true;
  if (message.type !== 'events') return;
  cursor = message.cursor;
  const { added, all } = message.counts;
  if (all > 0) changes.value = { added: changes.value.added + added, all: changes.value.all + all };
}

async function read(signal: AbortSignal) {
  // Other types of events would make the peer count copies.
  const types = `pin.added,pin.removed,request,peer,job${role.peek() === 'admin' ? ',audit' : ''}`;
  const query = new URLSearchParams({ summarize: 'true', types, cursor });
  for await (const response of stream<WatchEventsResponse>(`events?${query}`, { signal })) {
    const all = Math.max(
      response.events.length,
      Object.values(response.counts).reduce((sum, count) => sum + count, 0),
    );
    const message: Message = { type: 'events', counts: { added: response.counts['pin.added'] ?? 0, all }, cursor: response.cursor };
    receive(message);
    broadcast(message);
  }
}

export function watchChanges() {
  tabs.onmessage = ({ data }: MessageEvent<Message>) => receive(data);
  effect(() => {
    if (!isActive.value) isRelieved.value = false;
    if (!isActive.value || !role.value || isRelieved.value) return;
    rank = Date.now() + Math.random();
    broadcast({ type: 'claim', rank });
    const stop = poll(read, (error) => console.warn('the stream of events broke off, retrying:', error), 3000);
    return () => {
      stop();
      if (!isRelieved.peek()) broadcast({ type: 'release' });
    };
  });
}
