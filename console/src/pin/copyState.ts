import type { PinCopy, PinCopyState, PinStatus } from '../api/schema';
import { text } from '../text';
import type { Tone } from '../ui/Status';

const STATES: Record<PinCopyState, [Tone, keyof typeof text.copyStates]> = {
  PIN_COPY_STATE_PINNED: ['good', 'pinned'],
  PIN_COPY_STATE_RETAINED: ['good', 'retained'],
  PIN_COPY_STATE_QUEUED: ['busy', 'pin_queued'],
  PIN_COPY_STATE_PINNING: ['busy', 'pinning'],
  PIN_COPY_STATE_FAILED: ['bad', 'pin_error'],
  PIN_COPY_STATE_DAMAGED: ['bad', 'damaged'],
  PIN_COPY_STATE_UNREACHABLE: ['warning', 'cluster_error'],
  PIN_COPY_STATE_UNKNOWN: ['neutral', 'unknown'],
  PIN_COPY_STATE_UNSPECIFIED: ['neutral', 'unknown'],
};

/** Returns the tone and the word for a copy, and the status by which the command line knows it. */
export function describeCopy({ state, errorCause }: PinCopy) {
  const [tone, usual] = STATES[state];
  const status = usual === 'pin_error' && errorCause === 'COPY_LOST' ? 'unexpectedly_unpinned' : usual;
  return { tone, status, word: text.copyStates[status] };
}

/** Sums up the copies of a pin by the worst of them. */
export function judgeCopies(status: PinStatus): { tone: Tone; word?: string; wanted: number } {
  if (!status.found) return { tone: 'neutral', word: text.copyStates.unpinned, wanted: 0 };
  if (status.error) return { tone: 'bad', word: text.copyStates.pin_error, wanted: 0 };
  const faults = status.copies.map(describeCopy).filter(({ tone }) => tone !== 'good');
  const wanted = Math.max(status.neededCopies, status.goodCopies + faults.length);
  const worst = faults.find(({ tone }) => tone === 'bad') ?? faults.find(({ tone }) => tone !== 'busy') ?? faults[0];
  if (status.goodCopies >= wanted) return { tone: 'good', wanted };
  return { tone: worst?.tone === 'busy' ? 'busy' : status.goodCopies > 0 ? 'warning' : 'bad', word: worst?.word, wanted };
}
