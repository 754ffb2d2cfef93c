import { call } from '../api/client';
import type { Job, JobType } from '../api/schema';
import { share } from '../format';
import { FinishDrainButton } from '../peers/FinishDrainButton';
import { isConfirming, isDrained, shareToCopy } from '../peers/peerState';
import { connectionError, mayManage, overview, peerName, refusesChanges, secondsSince } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { Bar } from '../ui/Bar';
import { Card } from '../ui/layout';
import { Status } from '../ui/Status';
import { Table } from '../ui/Table';
import { Time } from '../ui/values';

const CANCELLATIONS: Partial<Record<JobType, (peer: string) => Promise<unknown>>> = {
  JOB_TYPE_DRAIN: (peer) => call('JobService/CancelDrain', { peer }),
  JOB_TYPE_MAINTENANCE: (peer) => call('JobService/CancelMaintenance', { peer }),
  JOB_TYPE_REBALANCE: () => call('JobService/CancelRebalance', {}),
  JOB_TYPE_REPAIR: () => call('JobService/CancelRepair', {}),
};

export function StopJobButton({ type, peer, children = text.stop }: { type: JobType; peer: string; children?: string }) {
  const cancel = CANCELLATIONS[type];
  return cancel ? (
    <ActionButton attempt={text.attempts.stopJob} action={() => cancel(peer)} done={text.jobs.stopped}>
      {children}
    </ActionButton>
  ) : null;
}

function Progress({ job: { type, progress, endTime, automatic } }: { job: Job }) {
  if (endTime)
    return (
      <>
        {text.jobs.until} <Time value={endTime} />
      </>
    );
  if (connectionError.value) return <Status tone="neutral">{text.unknown}</Status>;
  if (type !== 'JOB_TYPE_SCRUB' && !progress?.settled && overview.value && refusesChanges(overview.value))
    return <Status tone="bad">{text.jobs.noMajority}</Status>;
  if (!progress) return <Status tone="neutral">{text.jobs.counting}</Status>;
  if (progress.settled)
    return progress.blockedPins === '0' ? (
      <Status tone="good">{text.jobs.done}</Status>
    ) : (
      <Status tone="warning">{text.jobs.blocked(progress.blockedPins, type === 'JOB_TYPE_REPAIR')}</Status>
    );
  if (isConfirming(progress)) return <Status tone="busy">{text.jobs.confirming(progress.copiedPins)}</Status>;
  const blocked = Number(progress.blockedPins);
  if (automatic && progress.stage === 'MOVE_STAGE_QUEUED')
    return <Status tone="busy">{text.jobs.queued(Number(progress.remainingPins) - blocked, blocked)}</Status>;
  // A scrub can spend days within one pin.
  const left =
    type === 'JOB_TYPE_SCRUB' && progress.totalBytes !== '0' ? share(progress.remainingBytes, progress.totalBytes) : shareToCopy(progress);
  return (
    <div class="gauge">
      <Bar fraction={1 - left} />
      {text.jobs.left(progress.remainingPins, progress.remainingBytes, progress.bytesPerSecond, progress.timeLeft)}
      {progress.stallTime && <Status tone="warning">{text.jobs.stalled(secondsSince(progress.stallTime))}</Status>}
      {blocked > 0 && <Status tone="warning">{text.jobs.blocked(blocked, type === 'JOB_TYPE_REPAIR')}</Status>}
    </div>
  );
}

const kindOf = (job: Job) => (job.automatic ? text.jobs.automaticRepair : text.jobs.types[job.type]);

export function Jobs({ jobs }: { jobs: Job[] }) {
  if (jobs.length === 0) return null;
  return (
    <Card title={text.jobs.title}>
      <Table
        rows={jobs}
        rowKey={(job) => job.type + job.peer}
        columns={[
          { title: text.columns.job, cell: (job) => <b>{text.jobs.name(kindOf(job), peerName(job.peer))}</b> },
          { title: text.columns.progress, kind: 'wide', cell: (job) => <Progress job={job} /> },
          { title: text.columns.since, cell: (job) => <Time value={job.startTime} /> },
          mayManage.value &&
            !connectionError.value && {
              title: text.columns.actions,
              kind: 'actions',
              cell: (job) =>
                isDrained(job) ? (
                  <FinishDrainButton peer={job.peer} />
                ) : (
                  !job.automatic && !job.finishing && <StopJobButton type={job.type} peer={job.peer} />
                ),
            },
        ]}
      />
    </Card>
  );
}
