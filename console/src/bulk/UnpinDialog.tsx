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
import { startBulk } from './startBulk';

const words = text.bulk.unpin;

const collect = (items: Answered<Item>[], field: 'owners' | 'sites' | 'versionSites') =>
  [...new Set(items.flatMap(({ result }) => result[field]))].sort();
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
  const check = useTask('', (signal) => checkBatches(items, (part) => call('PinService/BatchCheckUnpins', toBatch(part), signal), signal));
  const { done: pinned = [], failed: missing = [] } = check.data ?? {};
  const served = pinned.filter(({ result }) => result.sites.length > 0);
  const chosen = force ? pinned : pinned.filter(({ result }) => result.sites.length === 0);
  const owners = collect(chosen, 'owners');
  const versionSites = collect(chosen, 'versionSites');
  const single = copies === undefined ? undefined : items[0];
  const owner = items[0]?.owner;

  const start = () =>
    startBulk<Answered<Item>>(
      {
        title: words.running,
        attempt: text.attempts.unpin,
        // Only what was named as live is forced. Other content may have gone live since the check.
        groupOf: ({ result }) => result.sites.length > 0,
        send: (part) => call('PinService/BatchDeletePins', { ...toBatch(part), force: Boolean(part[0]?.result.sites.length) }),
        describe: (done) => (single ? text.pin.unpinned(nameOf(single)) : words.done(done.length, collect(done, 'owners'))),
        undo: (done, onUndone) => <RestoreButton items={done} label={text.restore.undo} onStart={onUndone} />,
        skipsMissing: true,
        onEnd: ({ done, failed }) => onGone?.([...missing, ...done, ...failed.filter(({ error }) => error.status === 'NOT_FOUND')]),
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
