// Files and pasted CIDs follow one rule: content that is pinned already never gets a weaker pin. This says what the rule has done.
import type { ExistingPin } from '../api/schema';
import { date } from '../format';
import { text } from '../text';

const MAX_LISTED = 5;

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
