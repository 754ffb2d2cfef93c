import { useState } from 'preact/hooks';
import { fromPin, toOptions } from '../add/draft';
import { OptionFields } from '../add/OptionFields';
import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';

export function ChangeDialog({ pin }: { pin: Pin }) {
  const [draft, setDraft] = useState(() => fromPin(pin));
  const save = () => call('PinService/CreatePin', { cid: pin.cid, options: { ...toOptions(draft), direct: pin.maxDepth === 0 } });
  return (
    <FormDialog title={text.pin.changeTitle} attempt={text.attempts.save} confirm={text.save} action={save}>
      <OptionFields draft={draft} onChange={(changed) => setDraft({ ...draft, ...changed })} />
    </FormDialog>
  );
}
