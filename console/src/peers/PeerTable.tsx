import type { Peer, PeerCounts } from '../api/schema';
import { number, percent } from '../format';
import { connectionError, overview } from '../state/cluster';
import { text } from '../text';
import { Bar, fillTone } from '../ui/Bar';
import { Status } from '../ui/Status';
import { type Column, Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Absent, PeerLink } from '../ui/values';
import { PeerActions } from './PeerActions';
import { describePeer, fullness, isAway } from './peerState';

function State({ peer }: { peer: Peer }) {
  const [tone, words] = describePeer(peer);
  return <Status tone={tone}>{words}</Status>;
}

function Space({ peer }: { peer: Peer }) {
  if (!peer.space) return <Absent>{text.unknown}</Absent>;
  const fraction = fullness(peer);
  return (
    <div class="gauge">
      <Bar fraction={fraction} tone={isAway(peer) ? 'neutral' : fillTone(fraction)} />
      <b>{percent(fraction)}</b> <small>{text.peers.space(peer.space.usedBytes, peer.space.capacityBytes, isAway(peer))}</small>
    </div>
  );
}

function Gateway({ peer }: { peer: Peer }) {
  const words = text.peers.gateways[peer.gatewayAccess];
  const isProblem = overview.value?.problems.some(
    (problem) => problem.type === 'PROBLEM_TYPE_GATEWAY_OPEN' && problem.peer?.id === peer.id,
  );
  if (!words) return <Absent>{text.unknown}</Absent>;
  return isProblem ? <Status tone="warning">{words}</Status> : <span class="word">{words}</span>;
}

const countColumn = (title: string, read: (counts: PeerCounts) => string | number): Column<Peer> => ({
  title,
  kind: 'number',
  cell: ({ counts, state }) =>
    counts ? number(read(counts)) : state === 'PEER_STATE_LEGACY' ? <small>{text.peers.notReported}</small> : <Absent />,
});

export const PeerTable = ({ peers, hasActions = false }: { peers: Peer[]; hasActions?: boolean }) => (
  <Table
    rows={peers}
    rowKey={(peer) => peer.id}
    columns={[
      { title: text.columns.peer, cell: (peer) => <PeerLink id={peer.id} /> },
      { title: text.columns.status, cell: (peer) => <State peer={peer} /> },
      hasActions && {
        title: text.peers.ipfs,
        cell: (peer) => (!connectionError.value && text.peers.ipfsStates[peer.state]) || <Absent>{text.unknown}</Absent>,
      },
      hasActions && {
        title: text.columns.region,
        cell: ({ tags }) =>
          tags.group ? (
            <span class="word">
              <UserText>{tags.group}</UserText>
            </span>
          ) : (
            <Absent />
          ),
      },
      hasActions && { title: text.columns.gateway, cell: (peer) => <Gateway peer={peer} /> },
      { title: text.columns.space, cell: (peer) => <Space peer={peer} /> },
      countColumn(text.pins.title, (counts) => counts.copies),
      !hasActions && countColumn(text.columns.waiting, (counts) => Number(counts.waiting) + Number(counts.pinning)),
      !hasActions && countColumn(text.columns.failed, (counts) => counts.failed),
      hasActions && { title: text.columns.actions, kind: 'actions', cell: (peer) => <PeerActions peer={peer} /> },
    ]}
  />
);
