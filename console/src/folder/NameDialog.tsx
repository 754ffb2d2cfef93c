import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { findCid } from '../links';
import { seesCluster } from '../state/cluster';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { TextField } from '../ui/fields';
import { useForm } from '../ui/useForm';

const words = text.folder.naming;

/** Asks for a name before the first change of a pin, because the versions of a folder are held together by their name. */
export function NameDialog({ pin, onNamed }: { pin: Pin; onNamed: (name: string) => void }) {
  const { values, bind } = useForm({ name: '' });
  const name = values.name.trim();

  async function save() {
    const { pins } = await call('PinService/ListPins', { name, order: 'PIN_ORDER_NAME' });
    const isRival = ({ cid, editable, folder }: Pin) => cid !== pin.cid && (editable || !seesCluster.value || folder?.owner === '');
    if (findCid(name) || pins.some(isRival)) throw new Error(words.taken(name));
    await call('PinService/UpdatePin', { cid: pin.cid, options: { name }, updateMask: 'name' });
    onNamed(name);
  }

  return (
    <FormDialog title={words.title} attempt={text.attempts.save} confirm={words.confirm} isBlocked={!name} action={save}>
      <p>{pin.name.trim() ? words.shared : words.missing}</p>
      <TextField required label={text.columns.name} {...bind('name')} />
    </FormDialog>
  );
}
