import { call } from '../api/client';
import type { MoveReport } from '../api/schema';
import { bytes, share } from '../format';
import { mayManage, peerName } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Bar } from '../ui/Bar';
import { InfoDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Loaded } from '../ui/Loaded';
import type { Tone } from '../ui/Status';
import { Table } from '../ui/Table';
import { notify } from '../ui/Toast';
import { PeerLink } from '../ui/values';
import { BlockedMoves, countMoves } from './BlockedMoves';

const gauge = (used: string, capacity: string, tone: Tone) => (
  <div class="gauge">
    <Bar fraction={share(used, capacity)} tone={tone} />
    {bytes(used)}
  </div>
);

/** Only queued moves need a rebalance. The others have started, and are completed without one. */
function summarize(report: MoveReport) {
  const queued = Number(report.queued);
  const started = countMoves(report) - queued;
  const plan = report.ordered ? text.jobs.inForce : (queued > 0 || started === 0) && text.jobs.plan(queued, report.remainingBytes);
  return [plan, started > 0 && text.jobs.moving(started)].filter(Boolean).join(' ');
}

const Plan = ({ report }: { report: MoveReport }) => (
  <>
    <p>{summarize(report)}</p>
    <Table
      rows={report.peers.toSorted((a, b) => peerName(a.peer).localeCompare(peerName(b.peer)))}
      rowKey={(row) => row.peer}
      columns={[
        { title: text.columns.peer, cell: (row) => <PeerLink id={row.peer} /> },
        { title: text.rebalance.before, cell: (row) => gauge(row.usedBytes, row.capacityBytes, 'neutral') },
        { title: text.rebalance.after, cell: (row) => gauge(row.plannedBytes, row.capacityBytes, 'busy') },
      ]}
    />
    <BlockedMoves report={report} />
  </>
);

export function RebalanceDialog() {
  const plan = useCall('JobService/GetRebalance', {});
  const content = <Loaded query={plan}>{(report) => <Plan report={report} />}</Loaded>;
  if (!mayManage.value) return <InfoDialog title={text.rebalance.title}>{content}</InfoDialog>;
  const start = () => call('JobService/StartRebalance', {}).then(() => notify(text.jobs.started));
  return (
    <FormDialog
      title={text.rebalance.title}
      attempt={text.attempts.rebalance}
      confirm={text.rebalance.start}
      isBlocked={!plan.data || plan.data.ordered || plan.data.queued === '0'}
      action={start}
    >
      {content}
    </FormDialog>
  );
}
