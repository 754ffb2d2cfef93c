import { Pencil, Trash2 } from 'lucide';
import { useLocation, useRoute } from 'preact-iso';
import { hasStatus } from '../api/ApiError';
import { call } from '../api/client';
import type { Site } from '../api/schema';
import { list } from '../format';
import { links } from '../links';
import { mayManage, mayPin } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Copyable } from '../ui/Copyable';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Loaded } from '../ui/Loaded';
import { Card, Fact, Page } from '../ui/layout';
import { Notice } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { Absent } from '../ui/values';
import { PublishZone } from './PublishZone';
import { SiteAddress } from './SiteAddress';
import { getStyle, SiteDialog } from './SiteDialog';
import { SiteNotices, SiteStatus } from './SiteStatus';
import { Versions } from './Versions';

const words = text.sites;

function RemoveSiteDialog({ site }: { site: Site }) {
  const { route } = useLocation();
  async function remove() {
    await call('SiteService/DeleteSite', { name: site.id });
    route(links.sites);
  }
  return (
    <FormDialog isDangerous title={words.removeTitle(site.name)} attempt={text.attempts.removeSite} confirm={words.remove} action={remove}>
      <p>{words.removeMeaning}</p>
    </FormDialog>
  );
}

function SiteFacts({ site }: { site: Site }) {
  const orNone = (value: string) => (value ? <UserText>{value}</UserText> : <Absent>{text.none}</Absent>);
  return (
    <Card title={text.columns.details}>
      <dl class="facts">
        <Fact title={text.columns.status}>
          <SiteStatus site={site} />
        </Fact>
        <Fact title={words.address}>
          <SiteAddress url={site.hostUrl || site.url} />
        </Fact>
        {site.hostUrl && site.hostUrl !== site.url && (
          <Fact title={words.gatewayAddress}>
            <SiteAddress url={site.url} />
          </Fact>
        )}
        <Fact title={words.style}>{words.styles[getStyle(site)]}</Fact>
        <Fact title={words.hosts}>{orNone(list(site.hosts))}</Fact>
        <Fact title={words.owner}>{orNone(site.owner)}</Fact>
        <Fact title={words.keep}>{site.keep}</Fact>
        {site.ipns && (
          <Fact title={words.ipnsName}>
            {site.ipnsName ? <Copyable value={site.ipnsName} name={words.ipnsName} /> : <Absent>{words.notSigned}</Absent>}
          </Fact>
        )}
        {site.follow && <Fact title={words.follows}>{orNone(site.follow)}</Fact>}
        {site.nameStatus && <Fact title={words.nameStatus}>{orNone(site.nameStatus)}</Fact>}
      </dl>
    </Card>
  );
}

export function SitePage() {
  const { id = '' } = useRoute().params;
  const query = useCall('SiteService/GetSite', { name: id }, 2000);
  const isMissing = hasStatus(query.error, 404);
  const site = isMissing ? undefined : query.data;
  const actions = site && mayManage.value && (
    <>
      <Button icon={Pencil} onClick={() => openDialog(<SiteDialog site={site} />)}>
        {text.edit}
      </Button>
      <Button icon={Trash2} onClick={() => openDialog(<RemoveSiteDialog site={site} />)}>
        {words.remove}
      </Button>
    </>
  );
  return (
    <Page key={id} title={site?.name ?? words.site} actions={actions}>
      {isMissing ? (
        <Notice tone="neutral">{words.missing}</Notice>
      ) : (
        <Loaded query={query}>
          {(found) => {
            // A site that follows a name takes its versions only from there.
            const mayPublish = mayPin.value && !found.follow;
            return (
              <>
                <SiteNotices site={found} />
                {mayPublish && <PublishZone site={found} />}
                <SiteFacts site={found} />
                <Versions site={found} mayPublish={mayPublish} />
              </>
            );
          }}
        </Loaded>
      )}
    </Page>
  );
}
