import { useState } from 'preact/hooks';
import { hasCause } from '../api/ApiError';
import { call } from '../api/client';
import type { HandOverResponse } from '../api/schema';
import { bytes, number } from '../format';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Select, TextField } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { Fact } from '../ui/layout';
import { Notice } from '../ui/Status';
import { notify } from '../ui/Toast';
import { Quota } from './Usage';

const Effect = ({ preview: { pinCount, folderCount, sites, after, warnings } }: { preview: HandOverResponse }) => (
  <>
    <p>{text.handover.amount(pinCount, folderCount, sites.length)}</p>
    {after && (
      <dl class="figures">
        <Fact title={text.handover.pinsAfter}>
          <Quota used={after.usedPins} max={after.limits?.maxPins} format={number} />
        </Fact>
        <Fact title={text.handover.storageAfter}>
          <Quota used={after.usedBytes} max={after.limits?.maxBytes} format={bytes} />
        </Fact>
      </dl>
    )}
    {warnings.map((warning) => (
      <Notice key={warning} tone="warning">
        {text.handover.warning(warning)}
      </Notice>
    ))}
  </>
);

/** Gives what a user stores to another. The preview reads all of the giver's pins, so it does not follow the typing of new names. */
export function HandoverDialog({ giver }: { giver: string }) {
  const [receiver, setReceiver] = useState('');
  const [typed, setTyped] = useState(new Map<string, string>());
  const users = useCall('UserService/ListUsers', {});
  const preview = useCall('HandoverService/HandOver', receiver !== '' && { giver, receiver, dryRun: true });
  const renames = (preview.data?.conflicts ?? []).map((name) => [name, typed.get(name) ?? `${name}-${giver}`] as const);

  async function handOver() {
    const done = await call('HandoverService/HandOver', { giver, receiver, renames: Object.fromEntries(renames) }).catch((error) => {
      // A name that was taken after the preview has no field yet.
      if (hasCause(error, 'NAMES_TAKEN')) preview.reload();
      throw error;
    });
    notify(text.handover.done(done.pinCount, done.folderCount, done.sites.length));
  }

  return (
    <FormDialog
      title={text.handover.title(giver)}
      attempt={text.handover.attempt}
      confirm={text.handover.start}
      isBlocked={!preview.data}
      action={handOver}
    >
      <p>{text.handover.meaning}</p>
      <Loaded query={users}>
        {(data) => {
          const names = data.users.filter((user) => user.role === 'USER_ROLE_PIN' && user.name !== giver).map((user) => user.name);
          const options = Object.fromEntries([['', text.handover.choose], ...names.map((name) => [name, name])]);
          return names.length > 0 ? (
            <Select label={text.handover.receiver} options={options} value={receiver} onChange={setReceiver} />
          ) : (
            <Notice tone="warning">{text.handover.noReceiver}</Notice>
          );
        }}
      </Loaded>
      {receiver && <Loaded query={preview}>{(data) => <Effect preview={data} />}</Loaded>}
      {renames.length > 0 && <p>{text.handover.conflicts}</p>}
      {renames.map(([name, renamed]) => (
        <TextField
          key={name}
          required
          label={text.handover.newName(name)}
          value={renamed}
          onChange={(value) => setTyped(new Map(typed).set(name, value))}
        />
      ))}
    </FormDialog>
  );
}
