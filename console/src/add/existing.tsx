// Files and pasted CIDs follow one rule: content that is pinned already never gets a weaker pin. This says what the rule has done.
import { call } from '../api/client';
import type { ExistingPin, PinOptions, PinTerm } from '../api/schema';
import { date } from '../format';
import { text } from '../text';

const MAX_LISTED = 5;
const EXPIRY_PRECISION = 1000;

const words = text.add.existing;

/** Content that the user has added, with the name that was meant for it. */
export interface AddedPin {
  name: string;
  cid: string;
  /** Whether an expiry was asked for. */
  expires: boolean;
  existing?: ExistingPin;
}

function describe(name: string, expires: boolean, pin: ExistingPin) {
  const end = pin.expireTime ? date(pin.expireTime) : '';
  const copies = text.options.range(pin.minCopies, pin.maxCopies);
  const hasOtherName = pin.name !== '' && pin.name !== name;
  const sentences = [
    hasOtherName && pin.dropped.includes('PIN_TERM_NAME') && words.renamed,
    (pin.kept.includes('PIN_TERM_NAME') || (hasOtherName && !pin.dropped.includes('PIN_TERM_NAME'))) && words.keptName,
    pin.kept.includes('PIN_TERM_EXPIRY') && words.keptExpiry(end),
    pin.raised.includes('PIN_TERM_EXPIRY') && words.raisedExpiry(end, expires),
    pin.kept.includes('PIN_TERM_COPIES') && words.keptCopies(copies),
    pin.raised.includes('PIN_TERM_COPIES') && words.raisedCopies(copies),
    pin.kept.includes('PIN_TERM_RULE') && words.keptRule,
    pin.kept.includes('PIN_TERM_METADATA') && words.keptMetadata,
  ];
  return [hasOtherName ? words.pinnedAs(name, pin.name) : words.pinned(name), ' ', sentences.filter(Boolean).join(' ')];
}

/** Reads the pin of an upload whose answer was lost. Where it differs from the request, it has kept the options of an earlier pin. */
export async function readKept(cid: string, asked: PinOptions, signal: AbortSignal): Promise<ExistingPin | undefined> {
  const pin = await call('PinService/GetPin', { cid }, signal);
  const { name, minCopies, maxCopies, expireTime } = pin.ownOptions ?? pin;
  const kept: PinTerm[] = [];
  if (name !== asked.name) kept.push('PIN_TERM_NAME');
  if (asked.expireTime && (!expireTime || Date.parse(expireTime) > Date.parse(asked.expireTime) + EXPIRY_PRECISION))
    kept.push('PIN_TERM_EXPIRY');
  if (asked.minCopies !== 0 && (minCopies !== asked.minCopies || maxCopies !== asked.maxCopies)) kept.push('PIN_TERM_COPIES');
  if (kept.length === 0) return undefined;
  return { cid, name, minCopies, maxCopies, expireTime, kept, rule: '', dropped: [], raised: [], replacedName: '', droppedKeys: [] };
}

/** Returns whether a pin differs from what the user has asked for, or from what it was. */
export const isRemarkable = ({ name, existing }: AddedPin) =>
  existing !== undefined && (existing.name !== name || existing.kept.length + existing.dropped.length + existing.raised.length > 0);

/** Says for each content that was pinned already what its pin has kept, and what has changed. */
export function ExistingPins({ pins }: { pins: AddedPin[] }) {
  const met = pins.filter(({ existing }) => existing).sort((a, b) => Number(isRemarkable(b)) - Number(isRemarkable(a)));
  return (
    <>
      {met.slice(0, MAX_LISTED).map(({ name, cid, expires, existing }) => (
        <p key={cid}>{existing && describe(name, expires, existing)}</p>
      ))}
      {met.length > MAX_LISTED && <p>{words.more(met.length - MAX_LISTED)}</p>}
      {met.some(({ existing }) => existing?.kept.length) && <p>{words.useEdit}</p>}
    </>
  );
}
