import { signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import { call } from '../api/client';
import type { PinFilter } from './filter';

export const MAX_SELECTED = 100_000;

/** The chosen CIDs. All are collected before an action, so that it affects exactly the number that was confirmed. */
export class Selection {
  readonly cids = signal<ReadonlySet<string>>(new Set());
  readonly collecting = signal<AbortController | undefined>(undefined);
  readonly error = signal<Error | undefined>(undefined);

  constructor(private readonly filter: PinFilter) {}

  set(cids: string[], isSelected: boolean) {
    const next = new Set(this.cids.value);
    for (const cid of cids) {
      if (!isSelected) next.delete(cid);
      else if (next.size < MAX_SELECTED) next.add(cid);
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
        this.set(
          page.pins.map((pin) => pin.cid),
          true,
        );
        pageToken = page.nextPageToken;
      } while (pageToken && this.cids.value.size < MAX_SELECTED);
    } catch (error) {
      if (!signal.aborted) this.error.value = toError(error);
    }
    this.collecting.value = undefined;
  };
}
