import { History, Rocket, Trash2, Undo2 } from 'lucide';
import { call } from '../api/client';
import type { PinStatus, Site, SiteVersion } from '../api/schema';
import { bytes, shortId } from '../format';
import { links } from '../links';
import { Copies } from '../pins/PinRow';
import { MAX_CIDS } from '../pins/useStatuses';
import { mayPin, seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { CopyButton } from '../ui/CopyButton';
import { openDialog } from '../ui/Dialog';
import { Failure } from '../ui/Failure';
import { FormDialog } from '../ui/FormDialog';
import { Loaded } from '../ui/Loaded';
import { Card, Empty } from '../ui/layout';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Absent, Time } from '../ui/values';
import { findWork } from '../work/work';
import { Findings } from './Findings';
import { makeLive } from './publish';
import { isLink } from './SiteAddress';
import { VersionStatus } from './SiteStatus';

const words = text.sites;

interface Props {
  site: Site;
  mayPublish: boolean;
}

function Actions({ site, mayPublish, version }: Props & { version: SiteVersion }) {
  const request = { name: site.id, version: version.id };
  const number = String(version.shortNumber || version.number);
  const isBusy = findWork('publish', site.id)?.needsPage;
  const removal = (
    <FormDialog
      isDangerous
      title={words.removeVersionTitle}
      attempt={text.attempts.removeVersion}
      confirm={words.remove}
      action={() => call('SiteService/DeleteSiteVersion', request)}
    >
      <p>{words.removeVersionMeaning}</p>
    </FormDialog>
  );
  return (
    <div class="row end">
      {isLink(version.url) && !version.served && (
        <a class="button" href={version.namedUrl || version.url} target="_blank" rel="noreferrer">
          {words.openVersion}
        </a>
      )}
      {mayPublish && version.state === 'SITE_VERSION_STATE_PREVIEW' && version.cid !== site.served?.cid && (
        <Button icon={Rocket} isBlocked={isBusy} onClick={() => makeLive(site, version)}>
          {words.promote}
        </Button>
      )}
      {mayPublish && version.state === 'SITE_VERSION_STATE_LIVE' && version.cid !== site.served?.cid && (
        <Button icon={Undo2} isBlocked={isBusy} onClick={() => makeLive(site, version)}>
          {words.rollBack}
        </Button>
      )}
      {mayPin.value && !version.served && (
        <Button kind="quiet" icon={Trash2} label={words.removeVersion(number)} onClick={() => openDialog(removal)} />
      )}
    </div>
  );
}

function Summary({ version }: { version: SiteVersion }) {
  const { restoredNumber, rolledBack, previewName, message, reason, errors, warnings } = version;
  const note = rolledBack ? words.isRolledBack : restoredNumber !== '0' ? words.isRollBack : previewName;
  const [subject, ...body] = message.replaceAll('\t', ' ').split(/\n+/);
  return (
    <>
      <VersionStatus version={version} />{' '}
      {note && (
        <small>
          <UserText>{note}</UserText>
        </small>
      )}
      {subject && (
        <p>
          <UserText>{subject}</UserText>
        </p>
      )}
      {body.map((line) => (
        <p key={line} class="muted">
          <UserText>{line}</UserText>
        </p>
      ))}
      {errors.length > 0 && <Findings lines={errors} />}
      {errors.length === 0 && reason && (
        <p class="muted">
          <UserText>{reason}</UserText>
        </p>
      )}
      {warnings.length > 0 && (
        <details>
          <summary>{words.warnings(warnings.length)}</summary>
          <Findings lines={warnings} />
        </details>
      )}
    </>
  );
}

/** Leads to the files and copies of a version. Only a version whose pin the caller can see has a status. */
function Content({ cid, status }: { cid: string; status?: PinStatus }) {
  const label = <code title={cid}>{shortId(cid)}</code>;
  return (
    <>
      <div class="row">
        {status ? <a href={links.pin(cid)}>{label}</a> : label}
        <CopyButton label={text.copy(cid)} value={() => cid} />
      </div>
      {status && (
        <div class="row">
          <Copies status={status} />
          {status.sizeBytes !== '0' && <small>{bytes(status.sizeBytes)}</small>}
        </div>
      )}
    </>
  );
}

export function Versions({ site, mayPublish }: Props) {
  const query = useCall('SiteService/ListSiteVersions', { name: site.id }, 2000);
  const cids = [...new Set(query.data?.versions.map(({ cid }) => cid))].slice(0, MAX_CIDS);
  const counted = useCall('PinService/BatchGetPinStatuses', seesCluster.value && cids.length > 0 && { cids }, 4000);
  const statuses = new Map(counted.data?.statuses.filter(({ found }) => found).map((status) => [status.cid, status]));
  return (
    <Card title={words.versions}>
      <Loaded query={query}>
        {({ versions }) =>
          versions.length === 0 ? (
            <Empty icon={History}>{words.noVersions}</Empty>
          ) : (
            <Table
              rows={versions}
              rowKey={({ id }) => id}
              columns={[
                { title: words.number, cell: ({ shortNumber }) => shortNumber || <Absent /> },
                { title: words.published, cell: ({ createTime }) => <Time value={createTime} /> },
                { title: text.columns.status, cell: (version) => <Summary version={version} /> },
                { title: text.content.title, cell: ({ cid }) => <Content cid={cid} status={statuses.get(cid)} /> },
                { title: text.columns.user, cell: ({ author }) => (author ? <UserText>{author}</UserText> : <Absent />) },
                {
                  title: text.columns.actions,
                  kind: 'actions',
                  cell: (version) => <Actions site={site} mayPublish={mayPublish} version={version} />,
                },
              ]}
            />
          )
        }
      </Loaded>
      {counted.error && !query.error && <Failure attempt={text.attempts.load} error={counted.error} onRetry={counted.reload} />}
    </Card>
  );
}
