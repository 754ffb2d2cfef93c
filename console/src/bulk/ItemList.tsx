import type { ComponentChildren } from 'preact';
import type { Item } from '../api/batches';
import { explain } from '../api/refusals';
import type { PinError } from '../api/schema';
import { text } from '../text';
import { Notice, type Tone } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { PinLink } from '../ui/values';

const MAX_LISTED = 5;

type Listed = Item & { error?: PinError };

/** Names the first items, each with its error if it has one. */
export const ItemList = ({ items }: { items: Listed[] }) => (
  <ul class={items[0]?.error ? 'findings' : 'added'}>
    {items.slice(0, MAX_LISTED).map(({ cid, name, owner, error }) => (
      <li key={`${cid} ${owner}`}>
        {cid.includes('/') ? <UserText>{cid}</UserText> : <PinLink cid={cid} name={name} />}
        {error && [': ', <UserText key="reason">{explain(error).message}</UserText>]}
      </li>
    ))}
    {items.length > MAX_LISTED && <li>{text.add.more(items.length - MAX_LISTED)}</li>}
  </ul>
);

/** Says something about some of the items of an action, if there are any. */
export const ItemNotice = ({ tone, items, says }: { tone: Tone; items: Listed[]; says: (count: number) => ComponentChildren }) =>
  items.length > 0 ? (
    <Notice tone={tone}>
      <p>{says(items.length)}</p>
      <ItemList items={items} />
    </Notice>
  ) : null;
