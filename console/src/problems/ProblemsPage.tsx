import { ShieldCheck } from 'lucide';
import { overview } from '../state/cluster';
import { text } from '../text';
import { Loading } from '../ui/Loaded';
import { Empty, Page } from '../ui/layout';
import { FailedCopies } from './FailedCopies';
import { PinsAtRisk } from './PinsAtRisk';
import { ProblemList } from './ProblemList';

export function ProblemsPage() {
  const cluster = overview.value;
  return (
    <Page title={text.problems.title}>
      {!cluster ? (
        <Loading />
      ) : (
        <>
          <div class="card">
            <ProblemList problems={cluster.problems} />
            {cluster.problems.length === 0 && (
              <Empty icon={ShieldCheck}>
                {cluster.verdict === 'VERDICT_HEALTHY' ? text.overview.healthy(cluster.peers.length) : text.overview.problems(0)}
              </Empty>
            )}
          </div>
          {cluster.problems.some(({ type }) => type === 'PROBLEM_TYPE_COPIES_FAILED') && <FailedCopies />}
          {Number(cluster.pins?.unavailable) > 0 && <PinsAtRisk health="PIN_HEALTH_UNAVAILABLE" title={text.problems.unavailable} />}
          {Number(cluster.pins?.degraded) > 0 && <PinsAtRisk health="PIN_HEALTH_DEGRADED" title={text.problems.degraded} />}
          {Number(cluster.pins?.unfetched) > 0 && <PinsAtRisk health="PIN_HEALTH_UNFETCHED" title={text.problems.unfetched} />}
          {Number(cluster.pins?.breakingRule) > 0 && Number(cluster.pins?.misplaced) > 0 && (
            <PinsAtRisk health="PIN_HEALTH_MISPLACED" title={text.problems.misplaced} />
          )}
        </>
      )}
    </Page>
  );
}
