import { Compass } from 'lucide';
import { Route, Router } from 'preact-iso';
import { links } from '../links';
import { OverviewPage } from '../overview/OverviewPage';
import { PinsPage } from '../pins/PinsPage';
import { mayManage, mayPin, seesCluster } from '../state/cluster';
import { text } from '../text';
import { Empty, Page } from '../ui/layout';
import { later } from './later';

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
    <Route path={links.removedPins} component={later('RemovedPinsPage')} />
    <Route path={links.folder()} component={later('FolderPage')} />
    <Route path={`${links.pins()}/:cid`} component={later('PinPage')} />
    <Route path={links.problems} component={seesCluster.value ? later('ProblemsPage') : NoPage} />
    <Route path={links.peers} component={seesCluster.value ? later('PeersPage') : NoPage} />
    <Route path={`${links.peers}/:id`} component={seesCluster.value ? later('PeerPage') : NoPage} />
    <Route path={links.activity()} component={later('ActivityPage')} />
    <Route path={links.add()} component={mayPin.value ? later('AddPage') : NoPage} />
    <Route path={links.users} component={mayManage.value ? later('UsersPage') : NoPage} />
    <Route path={links.ownKeys} component={later('OwnKeysPage')} />
    <Route path={links.usage} component={seesCluster.value ? later('UsagePage') : NoPage} />
    <Route path={links.sites} component={later('SitesPage')} />
    <Route path={`${links.sites}/:id`} component={later('SitePage')} />
    <Route default component={NoPage} />
  </Router>
);
