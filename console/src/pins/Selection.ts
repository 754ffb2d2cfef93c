import { signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import type { Item } from '../api/batches';
import { call } from '../api/client';
import type { Pin, PinFolder } from '../api/schema';
import type { PinFilter } from './filter';

export const MAX_SELECTED = 100_000;

type Selected = Item & { editable: boolean; folder?: PinFolder };

/** The chosen pins by their CIDs. All are collected before an action, so that it affects exactly the number that was confirmed. */
export class Selection {
  readonly cids = signal<ReadonlyMap<string, Selected>>(new Map());
  readonly collecting = signal<AbortController | undefined>(undefined);
  readonly error = signal<Error | undefined>(undefined);

  constructor(private readonly filter: PinFilter) {}

  set(pins: Pin[], isSelected: boolean) {
    if (!isSelected) return this.remove(pins);
    const next = new Map(this.cids.value);
    // The list of an owner shows that user's pins, so an action on them must leave those of others alone.
    for (const { cid, name, owner, editable, folder } of pins) {
      const item = { cid, name: name.slice(0, 200), owner: owner || undefined, editable };
      // Where the old versions have rows of their own, no row stands for them.
      if (next.size < MAX_SELECTED) next.set(cid, this.filter.omitOldVersions ? { ...item, folder } : item);
    }
    this.cids.value = next;
  }

  remove = (items: Item[]) => {
    const next = new Map(this.cids.value);
    for (const { cid } of items) next.delete(cid);
    this.cids.value = next;
  };

  clear = () => {
    this.cids.value = new Map();
  };

  stop = () => this.collecting.value?.abort();

  collectAll = async () => {
    this.collecting.value = new AbortController();
    this.error.value = undefined;
    const { signal } = this.collecting.value;
    try {
      let pageToken = '';
      do {
        const page = await call('PinService/ListPins', { ...this.filter, pageSize: 1000, pageToken }, signal);
        this.set(page.pins, true);
        pageToken = page.nextPageToken;
      } while (pageToken && this.cids.value.size < MAX_SELECTED);
    } catch (error) {
      if (!signal.aborted) this.error.value = toError(error);
    }
    this.collecting.value = undefined;
  };
}
