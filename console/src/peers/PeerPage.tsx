import { useRoute } from 'preact-iso';
import type { GetPeerResponse, Peer } from '../api/schema';
import { Charts } from '../charts/Charts';
import { links } from '../links';
import { Jobs } from '../overview/Jobs';
import { Cause } from '../problems/Cause';
import { ProblemList } from '../problems/ProblemList';
import { findPeer, overview, peerName } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Copyable } from '../ui/Copyable';
import { Loaded } from '../ui/Loaded';
import { Card, Fact, Page } from '../ui/layout';
import { UserText } from '../ui/UserText';
import { Absent, PeerLink, Tags, Time } from '../ui/values';
import { BlockedMoves } from './BlockedMoves';
import { PeerActions } from './PeerActions';
import { PeerTable } from './PeerTable';

const Values = ({ title, values }: { title: string; values: string[] }) => (
  <Fact title={title}>{values[0] ? values.map((value) => <Copyable key={value} value={value} name={title} />) : <Absent />}</Fact>
);

const Peers = ({ title, ids }: { title: string; ids: string[] }) => (
  <Fact title={title}>
    <div class="row">{ids.length > 0 ? ids.map((id) => <PeerLink key={id} id={id} />) : <Absent />}</div>
  </Fact>
);

function Facts({ peer, details }: { peer: Peer; details: GetPeerResponse }) {
  const words = text.peers.facts;
  const { error, errorCause } = peer.error ? peer : details;
  return (
    <dl class="facts">
      {error && (
        <Fact title={words.error}>
          <Cause error={error} cause={errorCause} />
        </Fact>
      )}
      <Values title={words.id} values={[peer.id]} />
      <Values title={words.addresses} values={details.addresses} />
      <Peers title={words.sees} ids={details.knownPeers} />
      <Values title={words.ipfsId} values={[peer.ipfsId]} />
      <Values title={words.ipfsAddresses} values={details.ipfsAddresses} />
      <Peers title={words.ipfsConnections} ids={details.ipfsConnectedPeers} />
      <Fact title={words.tags}>
        <Tags entries={Object.entries(peer.tags)} />
      </Fact>
      {peer.obstacleText && (
        <Fact title={words.obstacle}>
          <UserText>{words.takesNone(peer.obstacleText)}</UserText>
        </Fact>
      )}
      <Fact title={words.version}>
        <UserText>{details.version || text.unknown}</UserText>
      </Fact>
      <Fact title={text.overview.oldestScrub}>
        <Time value={peer.counts?.oldestScrubTime} />
      </Fact>
    </dl>
  );
}

export function PeerPage() {
  const { id = '' } = useRoute().params;
  const peer = findPeer(id);
  const details = useCall('PeerService/GetPeer', { peer: id }, 15_000);
  const { problems = [], jobs = [] } = overview.value ?? {};
  const own = problems.filter((problem) => problem.peer?.id === id);
  const drain = useCall('JobService/GetDrain', own.some(({ type }) => type === 'PROBLEM_TYPE_JOB_BLOCKED') && { peer: id });
  return (
    <Page
      key={id}
      title={peerName(id)}
      actions={
        peer && (
          <>
            <a class="button" href={links.pins({ peer: id })}>
              {text.problems.showPins}
            </a>
            <PeerActions peer={peer} />
          </>
        )
      }
    >
      {peer && (
        <div class="card">
          <PeerTable peers={[peer]} />
          <ProblemList problems={own} />
        </div>
      )}
      <Jobs jobs={jobs.filter((job) => job.peer === id)} />
      {(drain.data || drain.error) && <Loaded query={drain}>{(report) => <BlockedMoves report={report} />}</Loaded>}
      {peer && <Charts peer={id} />}
      <Card title={text.columns.details}>
        <Loaded query={details}>{(data) => data.peer && <Facts peer={data.peer} details={data} />}</Loaded>
      </Card>
    </Page>
  );
}
