import type { Pin, PinOptions } from '../api/schema';
import { now } from '../state/cluster';
import { text } from '../text';

export const MAX_DAYS = 36_500;

/** The options of a pin as its form holds them. */
export const EMPTY_DRAFT = {
  name: '',
  /** "default", "all", "range" or "kept". */
  copies: 'default',
  min: '2',
  max: '3',
  /** Empty for never, a duration of the API, "days" or "kept". */
  expiry: '',
  days: '90',
  keptExpireTime: '',
  metadata: [['', '']] as [string, string][],
  /** The metadata keys that the pin has, which stay as they are even if they have blanks around them. */
  storedKeys: [] as string[],
  preferredPeers: [] as string[],
  only: '',
  onePer: '',
  origins: '',
  chunker: '',
};

export type Draft = typeof EMPTY_DRAFT;

export interface DraftProps {
  draft: Draft;
  onChange: (changed: Partial<Draft>) => void;
}

export const toLines = (value: string) =>
  value
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);

export const fromPin = (pin: Pin | PinOptions): Draft => ({
  ...EMPTY_DRAFT,
  name: pin.name,
  ...(pin.minCopies > 0
    ? { copies: 'range', min: String(pin.minCopies), max: String(pin.maxCopies) }
    : { copies: pin.minCopies < 0 ? 'all' : 'default' }),
  ...(pin.expireTime && { expiry: 'kept', keptExpireTime: pin.expireTime }),
  metadata: Object.entries(pin.metadata),
  storedKeys: Object.keys(pin.metadata),
  origins: pin.origins.join('\n'),
});

function toPlacement({ copies, min, max, preferredPeers }: Draft) {
  const factor = (typed: string) => (copies === 'range' ? Number(typed) : copies === 'all' ? -1 : 0);
  return { minCopies: factor(min), maxCopies: factor(max), preferredPeers };
}

export const toPlanRequest = (draft: Draft) => ({ ...toPlacement(draft), only: draft.only.trim(), onePer: draft.onePer.trim() });

function toExpireTime({ expiry, days, keptExpireTime }: Draft) {
  if (expiry === 'kept') return keptExpireTime || undefined;
  // The field checks this too, but a retry does not submit the form.
  if (expiry === 'days' && !(Number(days) >= 1 && Number(days) <= MAX_DAYS)) throw new Error(text.options.badDays(MAX_DAYS));
  return expiry
    ? new Date(now() + 1000 * (expiry === 'days' ? Number(days) * 86_400 : Number.parseFloat(expiry))).toISOString()
    : undefined;
}

const toRuleEntries = ({ only, onePer }: Draft) =>
  Object.entries({ 'placement-only': only.trim(), 'placement-one-per': onePer.trim() }).filter(([, value]) => value);

/** Returns the entries of the form without the blanks around new keys, which would make another key that looks the same. */
export const toEntries = ({ metadata, storedKeys }: Draft) =>
  metadata.map(([key, value]): [string, string] => [storedKeys.includes(key) ? key : key.trim(), value]);

export const toOptions = (draft: Draft): PinOptions => ({
  ...toPlacement(draft),
  name: draft.name,
  metadata: Object.fromEntries([...toEntries(draft).filter(([key]) => key), ...toRuleEntries(draft)]),
  expireTime: toExpireTime(draft),
  origins: toLines(draft.origins),
  direct: false,
});
