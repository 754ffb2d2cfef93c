import { call } from '../api/client';
import type { FailureGroup } from '../api/schema';
import { retryPins } from '../bulk/retryPins';
import { number } from '../format';
import { links } from '../links';
import { mayManage } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { Loaded } from '../ui/Loaded';
import { Card } from '../ui/layout';
import { Table } from '../ui/Table';
import { PeerLink, Time } from '../ui/values';
import { Cause } from './Cause';

// The causes within a group differ in CIDs and numbers, and any of them may stand for it.
const keyOf = ({ peer, status, cause }: FailureGroup) =>
  `${peer?.id} ${status} ${cause.replace(/[0-9A-Za-z]{32,}|baf[a-z2-7]{5,}|\d[\d.]*/g, '')}`;

async function retry(only?: FailureGroup) {
  const { groups } = await call('OverviewService/ListFailures', { maxCids: 10_000 });
  const cids = groups.filter((group) => !only || keyOf(group) === keyOf(only)).flatMap((group) => group.cids);
  if (cids.length > 0) await retryPins([...new Set(cids)].map((cid) => ({ cid }))).ended;
}

const RetryButton = ({ group }: { group?: FailureGroup }) =>
  mayManage.value ? (
    <ActionButton attempt={text.attempts.retry} action={() => retry(group)}>
      {group ? text.pin.retry : text.problems.retryAll}
    </ActionButton>
  ) : null;

function Actions({ group }: { group: FailureGroup }) {
  // A pin whose removal has failed is no longer in the list of pins.
  const href =
    group.status === 'unpin_error' ? links.activity({ show: 'unpinned' }) : links.pins({ status: 'failed', peer: group.peer?.id });
  return (
    <>
      <RetryButton group={group} />
      <a class="button" href={href}>
        {text.problems.showPins}
      </a>
    </>
  );
}

export function FailedCopies() {
  const failures = useCall('OverviewService/ListFailures', { maxCids: 1 }, 5000);
  return (
    <Loaded query={failures}>
      {({ groups, count, truncated }) =>
        count > 0 && (
          <Card title={text.problems.failures(count, truncated, groups.length)} actions={<RetryButton />}>
            <Table
              rows={groups}
              rowKey={keyOf}
              columns={[
                { title: text.columns.peer, cell: ({ peer }) => <PeerLink {...peer} /> },
                { title: text.columns.copies, kind: 'number', cell: (group) => number(group.count) },
                {
                  title: text.columns.status,
                  cell: ({ status }) => <span title={status}>{text.problems.statuses[status] ?? status}</span>,
                },
                { title: text.columns.cause, kind: 'wide', cell: (group) => <Cause error={group.cause} cause={group.errorCause} /> },
                { title: text.columns.since, cell: ({ firstTime }) => <Time value={firstTime} /> },
                { title: text.columns.actions, kind: 'actions', cell: (group) => <Actions group={group} /> },
              ]}
            />
          </Card>
        )
      }
    </Loaded>
  );
}
