import { signal } from '@preact/signals';
import { toError } from '../api/ApiError';
import { repeatIfRateLimited } from '../api/client';
import type { SearchFilesResponse } from '../api/schema';
import { stream } from '../api/stream';
import { withQuery } from '../links';

// A search reads every directory, so in a large pinset it pauses until the user asks for more.
const CALLS_PER_RUN = 25;
const PINS_PER_RUN = 50;

interface State {
  results: SearchFilesResponse[];
  searched: number;
  total: number;
  phase: 'searching' | 'paused' | 'done';
  error?: Error;
}

/** A search for files by their name in all pins. */
export class FileSearch {
  readonly state = signal<State>({ results: [], searched: 0, total: 0, phase: 'searching' });
  private pageToken = '';
  private running = new AbortController();

  constructor(
    readonly filter: string,
    private readonly owner?: string,
  ) {}

  resume = async () => {
    this.running = new AbortController();
    const { signal } = this.running;
    const countMatches = () => this.state.peek().results.filter(({ entries }) => entries.length > 0).length;
    const enough = countMatches() + PINS_PER_RUN;
    this.update({ phase: 'searching', error: undefined });
    try {
      for (let calls = 0; calls < CALLS_PER_RUN && countMatches() < enough; calls++) {
        await repeatIfRateLimited(() => this.read(signal));
        if (!this.pageToken) return this.update({ phase: 'done' });
      }
      this.update({ phase: 'paused' });
    } catch (error) {
      if (!signal.aborted) this.update({ phase: 'paused', error: toError(error) });
    }
  };

  /** Ends the requests, but not the search, which goes on when its page is shown again. */
  leave = () => this.running.abort();

  pause = () => {
    this.leave();
    this.update({ phase: 'paused' });
  };

  private async read(signal: AbortSignal) {
    const { filter, owner, pageToken } = this;
    for await (const found of stream<SearchFilesResponse>(withQuery('content:search', { filter, owner, pageToken }), { signal })) {
      const { results, searched } = this.state.peek();
      // A page that has broken off is read again.
      if (found.pin) this.update({ results: [...results.filter(({ pin }) => pin?.cid !== found.pin?.cid), found] });
      else {
        this.pageToken = found.nextPageToken;
        this.update({ searched: searched + Number(found.searchedCount), total: Number(found.totalCount) });
      }
    }
  }

  private update(changed: Partial<State>) {
    this.state.value = { ...this.state.peek(), ...changed };
  }
}
