import { Charts } from '../charts/Charts';
import { PeerTable } from '../peers/PeerTable';
import { worstFirst } from '../peers/peerState';
import { NoPins } from '../pins/NoPins';
import { ProblemList } from '../problems/ProblemList';
import { overview } from '../state/cluster';
import { text } from '../text';
import { Loading } from '../ui/Loaded';
import { Card, Page } from '../ui/layout';
import { Figures } from './Figures';
import { HealthCounts } from './HealthCounts';
import { Jobs } from './Jobs';
import { NoBackup } from './NoBackup';
import { Verdict } from './Verdict';

export function OverviewPage() {
  const cluster = overview.value;
  return (
    <Page title={text.overview.title}>
      {!cluster ? (
        <Loading />
      ) : (
        <>
          <section class="card" aria-label={text.overview.question}>
            <Verdict cluster={cluster} />
            {cluster.pinCount === '0' ? <NoPins /> : <HealthCounts cluster={cluster} />}
            <ProblemList problems={cluster.problems} />
          </section>
          <Jobs jobs={cluster.jobs} />
          <Figures cluster={cluster} />
          {!cluster.backup && !cluster.follower && <NoBackup hasPins={cluster.pinCount !== '0'} />}
          <Charts />
          <Card title={text.peers.title}>
            <PeerTable peers={cluster.peers.toSorted(worstFirst)} />
          </Card>
        </>
      )}
    </Page>
  );
}
