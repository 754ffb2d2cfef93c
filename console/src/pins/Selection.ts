import { signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import { call } from '../api/client';
import type { Pin } from '../api/schema';
import type { PinFilter } from './filter';

export const MAX_SELECTED = 100_000;
const MAX_KNOWN = 2000;

/** The chosen CIDs. All are collected before an action, so that it affects exactly the number that was confirmed. */
export class Selection {
  readonly cids = signal<ReadonlySet<string>>(new Set());
  /** The first of the chosen pins with their options, which undoing an unpin can need. */
  readonly known = new Map<string, Pin>();
  readonly collecting = signal<AbortController | undefined>(undefined);
  readonly error = signal<Error | undefined>(undefined);

  constructor(private readonly filter: PinFilter) {}

  set(pins: Pin[], isSelected: boolean) {
    const next = new Set(this.cids.value);
    for (const pin of pins) {
      if (!isSelected) next.delete(pin.cid);
      else if (next.size < MAX_SELECTED) next.add(pin.cid);
      if (isSelected && this.known.size < MAX_KNOWN) this.known.set(pin.cid, pin);
    }
    this.cids.value = next;
  }

  clear = () => {
    this.cids.value = new Set();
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
