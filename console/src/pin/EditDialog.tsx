import { fromPin, toOptions } from '../add/draft';
import { OptionFields } from '../add/OptionFields';
import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { date } from '../format';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Notice } from '../ui/Status';
import { useForm } from '../ui/useForm';

const FIELD_GROUPS = [['name'], ['minCopies', 'maxCopies'], ['expireTime']] as const;

/** Edits the caller's own options, and sends only the options and the metadata keys that were changed. */
export function EditDialog({ pin }: { pin: Pin }) {
  const form = useForm(fromPin(pin.ownOptions ?? pin));

  async function save() {
    const [{ metadata: old, ...before }, { metadata, ...after }] = [toOptions(form.original), toOptions(form.values)];
    const fields = FIELD_GROUPS.filter((group) => group.some((field) => before[field] !== after[field])).flat();
    const set = Object.entries(metadata).filter(([key, value]) => old[key] !== value);
    const removeMetadata = Object.keys(old).filter((key) => !Object.hasOwn(metadata, key));
    if (fields.length + set.length + removeMetadata.length === 0) return;
    await call('PinService/UpdatePin', {
      cid: pin.cid,
      // Without a mask, the peer would replace every option that is set.
      ...(fields.length > 0 && { options: after, updateMask: fields.join() }),
      setMetadata: Object.fromEntries(set),
      removeMetadata,
    });
  }

  return (
    <FormDialog title={text.pin.editTitle} attempt={text.attempts.save} confirm={text.save} action={save}>
      {pin.ownOptions && (
        <Notice tone="neutral">
          {text.pin.inForce(text.options.range(pin.minCopies, pin.maxCopies), pin.expireTime && date(pin.expireTime))}
        </Notice>
      )}
      <OptionFields draft={form.values} onChange={form.update} />
    </FormDialog>
  );
}
