import { effect, signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { toError } from '../api/ApiError';
import { repeatIfRateLimited } from '../api/client';
import type { ContentEntry } from '../api/schema';
import { stream } from '../api/stream';
import { withQuery } from '../links';
import { isLocked } from '../state/polling';
import { isFolder, joinPath, type Listed } from './entries';

export const FIRST_PAGE = 1000;
const MAX_PAGE = 8000;
const MAX_KEPT = 20;

interface State {
  entries: Listed[];
  /** Whether the entries are all that there are. */
  isWhole: boolean;
  error?: Error;
}

/** The entries of a directory in their natural order, or with `find` those below it that match. It grows page by page. */
export class Listing {
  readonly state = signal<State>({ entries: [], isWhole: false });
  private settled: Listed[] = [];
  private pageToken = '';
  private loading?: Promise<void>;
  private running = new AbortController();

  constructor(
    readonly cid: string,
    readonly path: string,
    readonly find: string,
  ) {}

  /** Adds the next page. An error ends up in the state. */
  extend = () => {
    if (this.state.peek().isWhole) return Promise.resolve();
    this.loading ??= this.load();
    return this.loading;
  };

  /** Adds pages until there are that many entries, and returns whether that has worked. */
  async extendTo(count: number, cancel?: AbortSignal) {
    while (!this.state.peek().isWhole && this.settled.length < count) {
      await this.extend();
      if (this.state.peek().error || this.running.signal.aborted || cancel?.aborted) return false;
    }
    return true;
  }

  stop = () => {
    this.running.abort();
    this.loading = undefined;
  };

  private async load() {
    this.running = new AbortController();
    const { signal } = this.running;
    this.state.value = { entries: this.settled, isWhole: false };
    try {
      const page = await repeatIfRateLimited(() => this.read(signal));
      // Only its first block tells whether an entry is a directory. In a larger one, that would mean reading all before the first page.
      const isOnlyPage = !this.pageToken && !page.at(-1)?.nextPageToken;
      this.pageToken = page.at(-1)?.nextPageToken ?? '';
      if (isOnlyPage && !this.find) page.sort((a, b) => Number(isFolder(b)) - Number(isFolder(a)));
      this.settled = this.settled.concat(page);
      this.state.value = { entries: this.settled, isWhole: !this.pageToken };
    } catch (error) {
      if (!signal.aborted) this.state.value = { entries: this.settled, isWhole: false, error: toError(error) };
    }
    if (!signal.aborted) this.loading = undefined;
  }

  private async read(signal: AbortSignal) {
    const { path, find, pageToken, settled } = this;
    // The peer sorts all names for each page, so the pages grow.
    const pageSize = String(find ? FIRST_PAGE : Math.min(Math.max(settled.length, FIRST_PAGE), MAX_PAGE));
    const query = { path, filter: find, recursive: find && 'true', naturalOrder: 'true', pageSize, pageToken };
    const page: Listed[] = [];
    for await (const entry of stream<ContentEntry>(withQuery(`content/${encodeURIComponent(this.cid)}/entries`, query), { signal })) {
      page.push({ ...entry, path: joinPath(path, entry.directory, entry.name) });
      // A search of a large folder takes a while, so its first matches are shown as they come.
      if (find && !pageToken) this.state.value = { entries: [...page], isWhole: false };
    }
    signal.throwIfAborted();
    return page;
  }
}

// The content of a CID never changes, so Back and the next picture can use what has been loaded.
const kept = new Map<string, Listing>();
effect(() => {
  if (isLocked.value) kept.clear();
});

export function getListing(cid: string, path: string, find = '') {
  const key = JSON.stringify([cid, path, find]);
  const listing = kept.get(key) ?? new Listing(cid, path, find);
  kept.delete(key);
  kept.set(key, listing);
  for (const old of [...kept.keys()].slice(0, -MAX_KEPT)) kept.delete(old);
  return listing;
}

/** Returns the listing to show. That of the previous version stays until the new one is as long, so that the page keeps its place. */
export function useListing(cid: string, path: string, find = '') {
  const listing = getListing(cid, path, find);
  const shown = useRef(listing);
  const isNewVersion = shown.current !== listing && shown.current.path === path && shown.current.find === find;
  const needed = isNewVersion ? shown.current.state.peek().entries.length : 0;
  const { entries, isWhole, error } = listing.state.value;
  if (isWhole || error || entries.length >= needed) shown.current = listing;
  useLayoutEffect(() => {
    void listing.extendTo(Math.max(needed, 1));
    return listing.find ? listing.stop : undefined;
  }, [listing]);
  return shown.current;
}
