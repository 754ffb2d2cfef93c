import { Compass } from 'lucide';
import { Route, Router } from 'preact-iso';
import { ActivityPage } from '../activity/ActivityPage';
import { AddPage } from '../add/AddPage';
import { links } from '../links';
import { OverviewPage } from '../overview/OverviewPage';
import { PeerPage } from '../peers/PeerPage';
import { PeersPage } from '../peers/PeersPage';
import { PinPage } from '../pin/PinPage';
import { PinsPage } from '../pins/PinsPage';
import { ProblemsPage } from '../problems/ProblemsPage';
import { RemovedPinsPage } from '../removed/RemovedPinsPage';
import { SitePage } from '../sites/SitePage';
import { SitesPage } from '../sites/SitesPage';
import { mayManage, mayPin, seesCluster } from '../state/cluster';
import { text } from '../text';
import { Empty, Page } from '../ui/layout';
import { OwnKeysPage } from '../users/OwnKeysPage';
import { UsagePage } from '../users/UsagePage';
import { UsersPage } from '../users/UsersPage';

const NoPage = () => (
  <Page title={text.noPage.title}>
    <div class="card">
      <Empty
        icon={Compass}
        actions={
          <a class="button" href={links.overview}>
            {text.noPage.home}
          </a>
        }
      >
        {text.noPage.reason}
      </Empty>
    </div>
  </Page>
);

export const Routes = () => (
  <Router>
    <Route path={links.overview} component={seesCluster.value ? OverviewPage : PinsPage} />
    <Route path={links.pins()} component={PinsPage} />
    <Route path={links.removedPins} component={RemovedPinsPage} />
    <Route path={`${links.pins()}/:cid`} component={PinPage} />
    <Route path={links.problems} component={seesCluster.value ? ProblemsPage : NoPage} />
    <Route path={links.peers} component={seesCluster.value ? PeersPage : NoPage} />
    <Route path={`${links.peers}/:id`} component={seesCluster.value ? PeerPage : NoPage} />
    <Route path={links.activity()} component={ActivityPage} />
    <Route path={links.add()} component={mayPin.value ? AddPage : NoPage} />
    <Route path={links.users} component={mayManage.value ? UsersPage : NoPage} />
    <Route path={links.ownKeys} component={OwnKeysPage} />
    <Route path={links.usage} component={seesCluster.value ? UsagePage : NoPage} />
    <Route path={links.sites} component={SitesPage} />
    <Route path={`${links.sites}/:id`} component={SitePage} />
    <Route default component={NoPage} />
  </Router>
);
