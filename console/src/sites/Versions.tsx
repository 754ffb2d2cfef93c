import { History, Rocket, Trash2, Undo2 } from 'lucide';
import { call } from '../api/client';
import type { Site, SiteVersion } from '../api/schema';
import { shortId } from '../format';
import { mayPin } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { Button } from '../ui/Button';
import { CopyButton } from '../ui/CopyButton';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Loaded } from '../ui/Loaded';
import { Card, Empty } from '../ui/layout';
import { Table } from '../ui/Table';
import { UserText } from '../ui/UserText';
import { Absent, Time } from '../ui/values';
import { Findings } from './Findings';
import { isLink } from './SiteAddress';
import { VersionStatus } from './SiteStatus';

const words = text.sites;

interface Props {
  site: Site;
  mayPublish: boolean;
}

function Actions({ site, mayPublish, version }: Props & { version: SiteVersion }) {
  const request = { name: site.id, version: version.id };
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
        <a class="button" href={version.url} target="_blank" rel="noreferrer">
          {words.openVersion}
        </a>
      )}
      {mayPublish && version.state === 'SITE_VERSION_STATE_PREVIEW' && version.cid !== site.served?.cid && (
        <ActionButton
          icon={Rocket}
          attempt={text.attempts.promote}
          action={() => call('SiteService/PromoteSite', request)}
          done={words.promoting}
        >
          {words.promote}
        </ActionButton>
      )}
      {mayPublish && version.state === 'SITE_VERSION_STATE_LIVE' && version.cid !== site.served?.cid && (
        <ActionButton
          icon={Undo2}
          attempt={text.attempts.rollBack}
          action={() => call('SiteService/RollBackSite', request)}
          done={words.rollingBack}
        >
          {words.rollBack}
        </ActionButton>
      )}
      {mayPin.value && !version.served && (
        <Button kind="quiet" icon={Trash2} label={words.removeVersion(version.number)} onClick={() => openDialog(removal)} />
      )}
    </div>
  );
}

function Summary({ version }: { version: SiteVersion }) {
  const { restoredNumber, message, reason, errors, warnings } = version;
  return (
    <>
      <VersionStatus version={version} /> {restoredNumber !== '0' && <small>{words.isRollBack}</small>}
      {message && (
        <p>
          <UserText>{message}</UserText>
        </p>
      )}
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

export function Versions({ site, mayPublish }: Props) {
  const query = useCall('SiteService/ListSiteVersions', { name: site.id }, 2000);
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
                { title: words.published, cell: ({ createTime }) => <Time value={createTime} /> },
                { title: text.columns.status, cell: (version) => <Summary version={version} /> },
                {
                  title: text.columns.cid,
                  cell: ({ cid }) => (
                    <div class="row">
                      <code title={cid}>{shortId(cid)}</code>
                      <CopyButton label={text.copy(cid)} value={() => cid} />
                    </div>
                  ),
                },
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
    </Card>
  );
}
