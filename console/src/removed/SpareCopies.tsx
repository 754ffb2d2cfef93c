import { bytes, duration, number } from '../format';
import { peerName } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Card } from '../ui/layout';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Time } from '../ui/values';

const UNDATED = ['SPARE_REASON_LEFTOVER', 'SPARE_REASON_IPFS_FILES'];

export function SpareCopies() {
  const report = useCall('CopyService/CountSpareCopies', {}, 30_000);
  const peers = report.data?.peers.map((each) => ({ ...each, id: each.peer?.id, name: peerName(each.peer?.id, each.peer?.name) })) ?? [];
  const rows = peers.flatMap(({ id, name, groups }) => groups.map((group) => ({ ...group, id, name })));
  const unknown = peers.filter(({ error }) => error);
  if (!report.error && rows.length + unknown.length === 0) return null;
  return (
    <Card title={text.restore.spare}>
      <Loaded query={report}>
        {() =>
          rows.length > 0 && (
            <Table
              rows={rows}
              rowKey={({ id, reason, awaitedPeer, command }) => `${id} ${reason} ${awaitedPeer} ${command}`}
              columns={[
                { title: text.columns.peer, cell: ({ name }) => <UserText>{name}</UserText> },
                { title: text.columns.copies, cell: ({ copies }) => (Number(copies) > 0 ? number(copies) : '') },
                { title: text.columns.size, cell: ({ sizeBytes }) => (Number(sizeBytes) > 0 ? bytes(sizeBytes) : '') },
                {
                  title: text.columns.since,
                  cell: ({ reason, oldestTime }) => (UNDATED.includes(reason) ? '' : <Time isInList value={oldestTime} />),
                },
                { title: text.columns.cause, cell: ({ message }) => <UserText>{message}</UserText> },
                {
                  title: text.restore.spareEnd,
                  cell: ({ remainingSeconds, command, awaitedCid }) => (
                    <UserText>
                      {awaitedCid
                        ? text.restore.spareAwaits(command)
                        : text.restore.spareEnds(remainingSeconds === undefined ? '' : duration(remainingSeconds), command)}
                    </UserText>
                  ),
                },
              ]}
            />
          )
        }
      </Loaded>
      {unknown.map(({ id, name, error }) => (
        <p key={id} class="toolbar muted">
          <UserText>{text.restore.spareUnknown(name, error.replaceAll('\n', ' '))}</UserText>
        </p>
      ))}
    </Card>
  );
}
