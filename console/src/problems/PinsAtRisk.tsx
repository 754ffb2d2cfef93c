import type { CountedPin, PinHealth } from '../api/schema';
import { links } from '../links';
import { RepairDialog } from '../peers/RepairDialog';
import { mayManage, overview, peerName } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';
import { Card } from '../ui/layout';
import { Pager, usePages } from '../ui/Pager';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { PinLink } from '../ui/values';

const describeFaults = ({ copies }: CountedPin) =>
  copies.map(({ peer, health }) => {
    const fault = text.problems.faults[health];
    return (
      fault && (
        <span key={peer?.id} class="tag">
          {text.problems.fault(peerName(peer?.id, peer?.name), fault)}
        </span>
      )
    );
  });

const describeCause = (pin: CountedPin) => (
  <>
    {describeFaults(pin)}
    {pin.ruleProblems.length > 0 && (
      <p>
        <UserText>{[text.problems.rule(pin.rule), ...pin.ruleProblems].join(' ')}</UserText>
      </p>
    )}
  </>
);

export function PinsAtRisk({ health, title }: { health: PinHealth; title: string }) {
  const pages = usePages(health);
  // A page costs the peers a pass over the pinset.
  const interval = Number(overview.value?.pinCount) > 10_000 ? 60_000 : 5000;
  const list = useCall('CopyService/ListCopies', { health, byRisk: true, pageSize: 10, pageToken: pages.token }, interval);
  const mayRepair = mayManage.value && health !== 'PIN_HEALTH_UNAVAILABLE' && health !== 'PIN_HEALTH_UNFETCHED';
  const actions = (
    <>
      {health !== 'PIN_HEALTH_MISPLACED' && (
        <a class="button" href={links.pins({ status: 'degraded' })}>
          {text.problems.showPins}
        </a>
      )}
      {mayRepair && <Button onClick={() => openDialog(<RepairDialog />)}>{text.repair.open}</Button>}
    </>
  );
  return (
    <Card title={title} actions={actions}>
      <Loaded query={list}>
        {({ pins }) => (
          <Table
            rows={pins}
            rowKey={(pin) => pin.cid}
            columns={[
              { title: text.columns.name, cell: (pin) => <PinLink {...pin} /> },
              { title: text.columns.copies, cell: (pin) => text.of(pin.good, pin.needed) },
              { title: text.columns.cause, kind: 'wide', cell: describeCause },
            ]}
          />
        )}
      </Loaded>
      <Pager pages={pages} next={list.data?.nextPageToken} />
    </Card>
  );
}
