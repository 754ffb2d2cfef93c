import { useState } from 'preact/hooks';
import { type Answered, checkBatches, type Item, toBatch } from '../api/batches';
import { call } from '../api/client';
import { shortId } from '../format';
import { RestoreButton } from '../removed/RestoreButton';
import { seesCluster, settings } from '../state/cluster';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { Checkbox } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { Notice } from '../ui/Status';
import { BulkDialog } from './BulkDialog';
import { ItemList, ItemNotice } from './ItemList';
import { recallUnpins } from './recallUnpins';
import { startBulk } from './startBulk';

const words = text.bulk.unpin;

const collect = (items: Answered<Item>[], field: 'owners' | 'sites' | 'versionSites' | 'folders') =>
  [...new Set(items.flatMap(({ result }) => result[field]))].sort();
const listOthers = (items: Answered<Item>[]) =>
  [...new Set(items.flatMap(({ result: { remaining } }) => [...(remaining?.owners ?? []), ...(remaining?.sites ?? [])]))].sort();
const isServed = ({ result }: Answered<Item>) => result.sites.length > 0;
const isShared = ({ result }: Answered<Item>) => result.remaining !== undefined;
const hasOtherName = ({ result }: Answered<Item>) => result.folders.length > 0;
const nameOf = ({ cid, name = '' }: Item) => (name.trim() ? name.slice(0, 200) : shortId(cid));

interface Props {
  items: Item[];
  /** The copies of the pin whose page has opened the dialog. Without it, the items are a selection. */
  copies?: number;
  /** Says why there are more items than the user has chosen. */
  note?: string;
  /** Gets the items that have no pin any more. */
  onGone?: (items: Item[]) => void;
}

/** Has the peer check the items, says what else their unpin does, and then unpins those that it has named. */
export function UnpinDialog({ items, copies, note, onGone }: Props) {
  const [force, setForce] = useState(false);
  const [endsAll, setEndsAll] = useState(false);
  const check = useTask('', (signal) => checkBatches(items, (part) => call('PinService/BatchCheckUnpins', toBatch(part), signal), signal));
  const { done: pinned = [], failed: missing = [] } = check.data ?? {};
  const shared = pinned.filter(isShared);
  const named = pinned.filter(hasOtherName);
  // Unless the user chooses otherwise, only the own pin of shared content ends, which takes nothing from a user or a site.
  const isForAll = (item: Answered<Item>) => endsAll || !isShared(item);
  const served = pinned.filter((item) => isServed(item) && isForAll(item));
  const chosen = pinned.filter((item) => (endsAll || !hasOtherName(item)) && (force || !isServed(item) || !isForAll(item)));
  const isForced = (item: Answered<Item>) => isForAll(item) && (isServed(item) || isShared(item) || hasOtherName(item));
  const owners = collect(chosen.filter(isForAll), 'owners');
  const versionSites = collect(chosen.filter(isForAll), 'versionSites');
  const single = copies === undefined ? undefined : items[0];
  const owner = items[0]?.owner;

  const start = () =>
    startBulk<Answered<Item>>(
      {
        title: words.running,
        attempt: text.attempts.unpin,
        // Only what the dialog has named is forced. Other content may have gone live since the check.
        groupOf: (item) => `${isForced(item)} ${item.owner ?? ''}`,
        send: (part) => call('PinService/BatchDeletePins', { ...toBatch(part), force: part.some(isForced) }),
        recall: (part, wasSent) => recallUnpins(part, wasSent, (item) => !isForAll(item)),
        describe: (done) => (single ? text.pin.unpinned(nameOf(single)) : words.done(done.length, collect(done, 'owners'))),
        undo: (done, onUndone) =>
          !done.every(isShared) && (
            <RestoreButton items={done.filter((item) => !isShared(item))} label={text.restore.undo} onStart={onUndone} />
          ),
        skipsMissing: true,
        onEnd: ({ done, failed }) =>
          onGone?.([...missing, ...done.filter((item) => !isShared(item)), ...failed.filter(({ error }) => error.status === 'NOT_FOUND')]),
      },
      chosen,
    );

  return (
    <BulkDialog
      isDangerous
      title={single ? text.pin.unpinTitle(nameOf(single)) : words.title(check.data ? chosen.length : items.length)}
      attempt={text.attempts.unpin}
      confirm={text.pin.unpin}
      start={chosen.length > 0 && start}
    >
      <p>{owner ? text.pins.onlyOwner(owner) : copies === undefined ? words.meaning : text.pin.unpinMeaning(copies)}</p>
      {settings.value?.caller?.user && <p>{seesCluster.value && !owner ? words.linksEnd : words.linksPause}</p>}
      {note && <Notice tone="warning">{note}</Notice>}
      <Loaded query={check}>
        {() => (
          <>
            {!single && <ItemList items={chosen} />}
            {shared.length > 0 && !endsAll && <Notice tone="neutral">{words.sharedStays(listOthers(shared))}</Notice>}
            {named.length > 0 && <Notice tone="warning">{(endsAll ? words.namedGo : words.namedStay)(collect(named, 'folders'))}</Notice>}
            {shared.length + named.length > 0 && <Checkbox label={words.endAll} value={endsAll} onChange={setEndsAll} />}
            {owners.length > 0 && <Notice tone="warning">{text.pin.ownersLose(owners)}</Notice>}
            {versionSites.length > 0 && <Notice tone="warning">{words.endsVersions(versionSites)}</Notice>}
            {served.length > 0 && (
              <>
                <Notice tone="warning">
                  {(single ? text.pin.siteServes : force ? words.servedGo : words.servedStay)(collect(served, 'sites'))}
                </Notice>
                <Checkbox label={single ? text.pin.unpinServed : words.force} value={force} onChange={setForce} />
              </>
            )}
            <ItemNotice tone="neutral" items={missing.map(({ cid, name }) => ({ cid, name }))} says={text.bulk.missing} />
          </>
        )}
      </Loaded>
    </BulkDialog>
  );
}
