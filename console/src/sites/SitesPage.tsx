import { Globe, Plus } from 'lucide';
import type { Site } from '../api/schema';
import { links } from '../links';
import { mayManage, seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';
import { Empty, Page } from '../ui/layout';
import { Paged } from '../ui/Pager';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Absent, Time } from '../ui/values';
import { SiteAddress } from './SiteAddress';
import { SiteDialog } from './SiteDialog';
import { SiteStatus } from './SiteStatus';

const PAGE_SIZE = 25;

const SiteTable = ({ sites }: { sites: Site[] }) => (
  <Table
    rows={sites}
    rowKey={({ id }) => id}
    columns={[
      {
        title: text.columns.name,
        cell: ({ id, name }) => (
          <a class="name" href={links.site(id)}>
            <UserText>{name}</UserText>
          </a>
        ),
      },
      { title: text.columns.status, cell: (site) => <SiteStatus site={site} /> },
      { title: text.sites.address, cell: ({ hostUrl, url }) => <SiteAddress url={hostUrl || url} /> },
      seesCluster.value && { title: text.sites.owner, cell: ({ owner }) => (owner ? <UserText>{owner}</UserText> : <Absent />) },
      { title: text.sites.published, cell: ({ served }) => <Time value={served?.createTime} /> },
    ]}
  />
);

export function SitesPage() {
  const query = useCall('SiteService/ListSites', {}, 5000);
  const create = mayManage.value && (
    <Button icon={Plus} onClick={() => openDialog(<SiteDialog />)}>
      {text.sites.create}
    </Button>
  );
  return (
    <Page title={text.sites.title} actions={create}>
      <div class="card">
        <Loaded query={query}>
          {({ sites }) =>
            sites.length === 0 ? (
              <Empty icon={Globe}>{seesCluster.value ? text.sites.none : text.sites.noneOwned}</Empty>
            ) : (
              <Paged name="sites" size={PAGE_SIZE} items={sites}>
                {(page) => <SiteTable sites={page} />}
              </Paged>
            )
          }
        </Loaded>
      </div>
    </Page>
  );
}
