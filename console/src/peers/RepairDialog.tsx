import { call } from '../api/client';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Loaded } from '../ui/Loaded';
import { notify } from '../ui/Toast';
import { BlockedMoves, countMoves } from './BlockedMoves';

export function RepairDialog() {
  const plan = useCall('JobService/GetRepair', {});
  const start = () => call('JobService/StartRepair', {}).then(() => notify(text.jobs.started));
  const isFutile = plan.data?.queued === '0' && plan.data.blocked !== '0';
  return (
    <FormDialog
      title={text.repair.title}
      attempt={text.attempts.repair}
      confirm={text.repair.start}
      isBlocked={!plan.data || isFutile}
      action={start}
    >
      <Loaded query={plan}>
        {(report) => (
          <>
            {!isFutile && <p>{text.jobs.plan(countMoves(report), report.remainingBytes)}</p>}
            <BlockedMoves report={report} isRepair />
          </>
        )}
      </Loaded>
    </FormDialog>
  );
}
