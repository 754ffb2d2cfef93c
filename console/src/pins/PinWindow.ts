import { signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import { call } from '../api/client';
import type { ListPinsResponse, Pin } from '../api/schema';
import { changes } from '../state/changes';
import { revision } from '../state/polling';
import { text } from '../text';
import type { PinFilter, Rank } from './filter';
import { MAX_CIDS } from './useStatuses';

const PAGE_SIZE = 100;
export const MAX_ROWS = 2000;

type Direction = 'next' | 'previous';

interface State {
  rows: Pin[];
  /** The position of the first row in the whole list. */
  offset: number;
  /** The token of the following page: empty for the first, absent at the end. */
  next?: string;
  previous?: string;
  searched: number;
  total: number;
  /** The pins of the total that are left out, because only sites keep them. */
  omitted: number;
  /** The pins of the total that are left out, because they are old versions of folders. */
  oldVersions: number;
  phase: 'idle' | 'loading' | 'stopped';
  error?: Error;
}

/** A bounded part of a list of pins. As it grows at one end, it drops pages at the other. */
export class PinWindow {
  readonly state = signal<State>({ rows: [], offset: 0, next: '', searched: 0, total: 0, omitted: 0, oldVersions: 0, phase: 'idle' });
  readonly addedAtStart = changes.peek().added;
  readonly revisionAtStart = revision.peek();
  private pages: ListPinsResponse[] = [];
  private direction: Direction = 'next';
  private running = new AbortController();

  constructor(
    readonly filter: PinFilter,
    private readonly rank?: Rank,
  ) {}

  /** Adds about a page of rows, which can take a search many steps. */
  async extend(direction: Direction) {
    if (this.state.peek().phase !== 'idle' || this.state.peek()[direction] === undefined) return;
    this.direction = direction;
    await this.resume();
  }

  resume = async () => {
    this.running = new AbortController();
    const { signal } = this.running;
    this.update({ phase: 'loading', error: undefined });
    try {
      if (this.rank) await this.loadRanked(this.rank, signal);
      for (let found = 0; found < PAGE_SIZE && this.state.peek()[this.direction] !== undefined;) {
        const page = await this.load(PAGE_SIZE, this.state.peek()[this.direction], signal);
        found += page.pins.length;
        this.add(page);
      }
      this.update({ phase: 'idle' });
    } catch (error) {
      this.update({ phase: 'stopped', error: signal.aborted ? undefined : toError(error) });
    }
  };

  stop = () => this.running.abort();

  /** Loads the same part of the list into a new window, so that this one can be shown meanwhile. */
  async renew(signal: AbortSignal) {
    const fresh = new PinWindow(this.filter, this.rank);
    signal.addEventListener('abort', fresh.stop);
    const { offset, previous } = this.state.peek();
    try {
      // The token of the preceding page leads backward. Its response has the one that leads forward from the same place.
      if (previous) fresh.update({ offset, previous, next: (await fresh.load(1, previous, signal)).nextPageToken });
    } catch (error) {
      fresh.update({ phase: 'stopped', error: toError(error) });
    }
    const endOf = ({ offset, rows }: State) => offset + rows.length;
    while (!signal.aborted) {
      await fresh.extend('next');
      const [state, old] = [fresh.state.peek(), this.state.peek()];
      if (state.phase !== 'idle' || state.next === undefined || endOf(state) >= endOf(old)) break;
    }
    return fresh;
  }

  private async load(pageSize: number, pageToken: string | undefined, signal: AbortSignal) {
    const page = await call('PinService/ListPins', { ...this.filter, pageSize, pageToken }, signal);
    if (!pageToken) this.update({ omitted: Number(page.siteContentCount ?? 0), oldVersions: Number(page.oldVersionCount ?? 0) });
    return page;
  }

  /** Loads the whole list, which must fit into the window, and sorts it by the statuses of its pins. */
  private async loadRanked(rank: Rank, signal: AbortSignal) {
    const pins = new Map<string, Pin>();
    let [pageToken, searched] = ['', 0];
    do {
      const page = await this.load(1000, pageToken, signal);
      for (const pin of page.pins) pins.set(pin.cid, pin);
      if (pins.size > MAX_ROWS) throw new Error(text.pins.tooManyToSort(MAX_ROWS));
      searched += Number(page.searchedCount);
      this.update({ searched, total: Number(page.totalCount) });
      pageToken = page.nextPageToken;
    } while (pageToken);
    const [cids, ranks] = [[...pins.keys()], new Map<string, number>()];
    for (let start = 0; start < cids.length; start += MAX_CIDS) {
      const { statuses } = await call('PinService/BatchGetPinStatuses', { cids: cids.slice(start, start + MAX_CIDS) }, signal);
      for (const status of statuses) ranks.set(status.cid, rank(status));
    }
    this.update({ rows: [...pins.values()].sort((a, b) => (ranks.get(a.cid) ?? 0) - (ranks.get(b.cid) ?? 0)), next: undefined });
  }

  private add(response: ListPinsResponse) {
    let { rows, offset, next, previous, searched } = this.state.peek();
    // A pin that was changed meanwhile comes again at its new place.
    const known = new Set(rows.map((pin) => pin.cid));
    const pins = response.pins.filter((pin) => !known.has(pin.cid));
    const added = pins.length > 0 ? [{ ...response, pins }] : [];
    const isTooLong = () => this.pages.reduce((sum, page) => sum + page.pins.length, 0) > MAX_ROWS;
    if (this.direction === 'next') {
      this.pages.push(...added);
      next = response.nextPageToken || undefined;
      searched += Number(response.searchedCount);
      while (isTooLong()) {
        offset += this.pages.shift()?.pins.length ?? 0;
        previous = this.pages[0]?.previousPageToken;
      }
    } else {
      this.pages.unshift(...added);
      previous = response.previousPageToken || undefined;
      offset -= pins.length;
      while (isTooLong()) {
        this.pages.pop();
        next = this.pages.at(-1)?.nextPageToken;
      }
    }
    this.update({ rows: this.pages.flatMap((page) => page.pins), offset, next, previous, searched, total: Number(response.totalCount) });
  }

  private update(changed: Partial<State>) {
    this.state.value = { ...this.state.peek(), ...changed };
  }
}
