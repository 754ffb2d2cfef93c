import { call } from '../api/client';
import type { PinCopy, PinStatus } from '../api/schema';
import { AddMachineButton } from '../peers/AddMachineButton';
import { Cause } from '../problems/Cause';
import { mayManage, peerName, peers, secondsSince, seesCluster } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Card } from '../ui/layout';
import { Notice, Status } from '../ui/Status';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { PeerLink, Time } from '../ui/values';
import { describeCopy, judgeCopies } from './copyState';
import { ProvidersDialog } from './ProvidersDialog';

const STALL_SECONDS = 30;

function State({ copy }: { copy: PinCopy }) {
  const { tone, word, status } = describeCopy(copy);
  return (
    <span title={status}>
      <Status tone={tone}>{word}</Status>
    </span>
  );
}

function Details({ copy }: { copy: PinCopy }) {
  const idle = copy.progressTime ? secondsSince(copy.progressTime) : 0;
  if (copy.state === 'PIN_COPY_STATE_PINNING') {
    return (
      <>
        {idle >= STALL_SECONDS && <p>{text.pin.stalled(peerName(copy.peer, copy.peerName), idle)}</p>}
        {copy.progressTime && <small>{text.pin.progress(copy.fetchedBytes, copy.fetchedBlocks, idle, copy.attempts)}</small>}
      </>
    );
  }
  if (copy.error)
    return (
      <>
        <Cause error={copy.error} cause={copy.errorCause} /> <small>{text.pin.original(describeCopy(copy).status, copy.attempts)}</small>
      </>
    );
  if (copy.state === 'PIN_COPY_STATE_QUEUED') return <small>{text.pin.queued}</small>;
  return copy.state === 'PIN_COPY_STATE_RETAINED' ? <small>{text.pin.retained}</small> : null;
}

export function CopySummary({ status }: { status: PinStatus }) {
  const { cid, copies, goodCopies } = status;
  const { tone, wanted } = judgeCopies(status);
  if (tone === 'good' && goodCopies === 1) {
    return (
      <Notice tone="warning" actions={peers.value.length === 1 && <AddMachineButton />}>
        <b>{text.pin.onlyCopy}</b>
      </Notice>
    );
  }
  const coming = copies.filter((copy) => describeCopy(copy).tone === 'busy').length;
  const providers = tone !== 'good' && seesCluster.value && (
    <Button onClick={() => openDialog(<ProvidersDialog cid={cid} />)}>{text.providers.title}</Button>
  );
  return (
    <Notice tone={tone} actions={providers}>
      <b>{status.error ? <UserText>{status.error}</UserText> : text.pin.summary(goodCopies, wanted, coming)}</b>
    </Notice>
  );
}

export function Copies({ status: { cid, copies, goodCopies } }: { status: PinStatus }) {
  if (copies.length === 0) return null;
  const verify = mayManage.value && goodCopies > 0 && (
    <ActionButton attempt={text.attempts.verify} action={() => call('CopyService/StartScrub', { cid })} done={text.pin.verifying}>
      {text.pin.verify}
    </ActionButton>
  );
  return (
    <Card title={text.columns.copies} actions={verify}>
      <Table
        rows={copies.toSorted((a, b) => a.peerName.localeCompare(b.peerName))}
        rowKey={(copy) => copy.peer}
        columns={[
          { title: text.columns.peer, cell: (copy) => <PeerLink id={copy.peer} name={copy.peerName} /> },
          { title: text.columns.status, cell: (copy) => <State copy={copy} /> },
          { title: text.columns.since, cell: (copy) => <Time value={copy.updateTime} /> },
          {
            title: text.columns.verified,
            cell: (copy) => (
              <Time value={copy.verifyTime} absent={copy.state === 'PIN_COPY_STATE_PINNED' ? text.pin.notVerified : undefined} />
            ),
          },
          copies.some((copy) => copy.state !== 'PIN_COPY_STATE_PINNED') && {
            title: text.columns.details,
            kind: 'wide',
            cell: (copy) => <Details copy={copy} />,
          },
        ]}
      />
    </Card>
  );
}
