import { useState } from 'preact/hooks';
import { fromPin, toOptions } from '../add/draft';
import { OptionFields } from '../add/OptionFields';
import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';

const FIELD_GROUPS = [['name'], ['metadata'], ['minCopies', 'maxCopies'], ['expireTime']] as const;

/** Sends only the options that were edited, so that it does not undo what another user has changed meanwhile. */
export function EditDialog({ pin }: { pin: Pin }) {
  const [original] = useState(() => fromPin(pin));
  const [draft, setDraft] = useState(original);

  async function save() {
    const [before, options] = [toOptions(original), toOptions(draft)];
    const edited = FIELD_GROUPS.filter((group) => group.some((field) => JSON.stringify(before[field]) !== JSON.stringify(options[field])));
    if (edited.length > 0) await call('PinService/UpdatePin', { cid: pin.cid, options, updateMask: edited.flat().join() });
  }

  return (
    <FormDialog title={text.pin.editTitle} attempt={text.attempts.save} confirm={text.save} action={save}>
      <OptionFields draft={draft} onChange={(changed) => setDraft({ ...draft, ...changed })} />
    </FormDialog>
  );
}
