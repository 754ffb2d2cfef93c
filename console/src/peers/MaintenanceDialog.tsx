import { useState } from 'preact/hooks';
import { call } from '../api/client';
import { peerName } from '../state/cluster';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Select } from '../ui/fields';

export function MaintenanceDialog({ peer }: { peer: string }) {
  const [duration, setDuration] = useState('3600s');
  return (
    <FormDialog
      title={text.maintenance.title(peerName(peer))}
      attempt={text.attempts.maintenance}
      confirm={text.maintenance.start}
      action={() => call('JobService/StartMaintenance', { peer, duration })}
    >
      <p>{text.maintenance.meaning}</p>
      <Select label={text.maintenance.duration} options={text.spans} value={duration} onChange={setDuration} />
    </FormDialog>
  );
}
