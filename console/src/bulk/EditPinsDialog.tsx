import { EMPTY_DRAFT, toOptions } from '../add/draft';
import { OptionFields } from '../add/OptionFields';
import type { Item } from '../api/batches';
import { call } from '../api/client';
import { text } from '../text';
import { LinesField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { useForm } from '../ui/useForm';
import { BulkDialog } from './BulkDialog';
import { ItemList, ItemNotice } from './ItemList';
import { startBulk } from './startBulk';

const words = text.bulk.edit;

/** Changes the copies, the expiry and single metadata keys of several pins. Each pin keeps whatever the form leaves alone. */
export function EditPinsDialog({ items }: { items: (Item & { editable: boolean })[] }) {
  const form = useForm({ ...EMPTY_DRAFT, copies: 'kept', expiry: 'kept', removedKeys: '' });
  const draft = form.values;
  const editable = items.filter((item) => item.editable);
  const fields = [...(form.isChanged('copies') ? ['minCopies', 'maxCopies'] : []), ...(form.isChanged('expiry') ? ['expireTime'] : [])];
  // Without its blanks, a line would name another key.
  const removeMetadata = draft.removedKeys.split('\n').filter((key) => key.trim());
  const paddedKey = removeMetadata.find((key) => key !== key.trim());
  const hasChanges = fields.length + removeMetadata.length > 0 || draft.metadata.some(([key]) => key);

  function start() {
    const { metadata: setMetadata, minCopies, maxCopies, expireTime } = toOptions(draft);
    const options = fields.length > 0 && { options: { minCopies, maxCopies, expireTime }, updateMask: fields.join() };
    const toRequest = ({ cid }: Item) => ({ cid, ...options, setMetadata, removeMetadata });
    return startBulk(
      {
        title: words.running,
        attempt: text.attempts.save,
        send: (part) => call('PinService/BatchUpdatePins', { requests: part.map(toRequest) }),
        describe: (done) => words.done(done.length),
        skipsMissing: true,
      },
      editable,
    );
  }

  return (
    <BulkDialog hasFields title={words.title(editable.length)} attempt={text.attempts.save} confirm={text.save} start={hasChanges && start}>
      <ItemList items={editable} />
      <ItemNotice tone="neutral" items={items.filter((item) => !item.editable)} says={words.leftOut} />
      <OptionFields draft={draft} onChange={form.update} isPartial />
      <LinesField label={words.removedKeys} hint={words.removedKeysHint} {...form.bind('removedKeys')} />
      {paddedKey && <Notice tone="warning">{words.paddedKey(paddedKey)}</Notice>}
      {draft.copies !== 'kept' && draft.copies !== 'all' && <Notice tone="warning">{words.fewerCopies}</Notice>}
      {draft.expiry !== 'kept' && draft.expiry !== '' && <Notice tone="warning">{words.expires}</Notice>}
    </BulkDialog>
  );
}
