import { Scale } from 'lucide';
import { Jobs } from '../overview/Jobs';
import { isFollower, overview } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Loading } from '../ui/Loaded';
import { Page } from '../ui/layout';
import { AddMachineButton } from './AddMachineButton';
import { PeerTable } from './PeerTable';
import { RebalanceDialog } from './RebalanceDialog';

export const PeersPage = () => (
  <Page
    title={text.peers.title}
    actions={
      !isFollower.value && (
        <>
          <Button icon={Scale} onClick={() => openDialog(<RebalanceDialog />)}>
            {text.rebalance.open}
          </Button>
          <AddMachineButton />
        </>
      )
    }
  >
    {overview.value ? (
      <>
        <div class="card">
          <PeerTable peers={overview.value.peers} hasActions />
        </div>
        <Jobs jobs={overview.value.jobs} />
      </>
    ) : (
      <Loading />
    )}
  </Page>
);
