import type { Site, SiteVersion } from '../api/schema';
import { text } from '../text';
import { Notice, Status } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { findWork, type Work } from '../work/work';
import { Findings } from './Findings';

const words = text.sites.states;

/** The ID of the newest version when a work began. Once the site has a later one, the state of that counts, and not the work's error. */
export const latestBefore = new WeakMap<Work, string | undefined>();

export const isWaiting = (version?: SiteVersion) => version?.state === 'SITE_VERSION_STATE_WAITING';
export const hasFailed = (version?: SiteVersion) => version?.state === 'SITE_VERSION_STATE_FAILED';

export function VersionStatus({ version }: { version: SiteVersion }) {
  if (version.served) return <Status tone="good">{words.live}</Status>;
  if (isWaiting(version)) return <Status tone="busy">{words.waiting}</Status>;
  if (version.state === 'SITE_VERSION_STATE_PREVIEW') return <Status tone="neutral">{words.preview}</Status>;
  if (version.errors.length > 0) return <Status tone="bad">{words.rejected}</Status>;
  return hasFailed(version) ? <Status tone="bad">{words.failed}</Status> : <Status tone="neutral">{words.kept}</Status>;
}

export function SiteStatus({ site: { id, served, latest, conflicts } }: { site: Site }) {
  if (conflicts.length > 0) return <Status tone="warning">{words.conflict}</Status>;
  // A preview changes nothing for the readers of the site.
  const update = latest?.preview ? undefined : latest;
  // The peer knows nothing of a version that this tab is still uploading, or has failed to upload.
  const work = findWork('publish', id);
  if (isWaiting(update) || work?.needsPage) return <Status tone="busy">{words.publishing}</Status>;
  if (hasFailed(update) || (work?.report.value?.error && latestBefore.get(work) === latest?.id))
    return <Status tone={served ? 'warning' : 'bad'}>{served ? words.updateFailed : words.failed}</Status>;
  return served ? <Status tone="good">{words.live}</Status> : <Status tone="neutral">{words.empty}</Status>;
}

/** Explains why readers do not get the newest version, or do not get this site under one of its names. */
export function SiteNotices({ site: { served, latest, conflicts } }: { site: Site }) {
  const tone = isWaiting(latest) ? 'busy' : hasFailed(latest) && 'bad';
  const errors = latest?.errors ?? [];
  const waiting = latest?.preview ? text.sites.previewWaiting : text.sites.waiting;
  const failed = errors.length > 0 ? text.sites.rejected : text.sites.failed;
  return (
    <>
      {tone && (
        <Notice tone={tone} role="status">
          <p>
            {tone === 'busy' ? waiting : failed} {served && text.sites.previousStays}
          </p>
          {errors.length > 0 ? <Findings lines={errors} /> : latest?.reason && <UserText>{latest.reason}</UserText>}
        </Notice>
      )}
      {conflicts.map((conflict) => (
        <Notice key={conflict} tone="warning">
          <UserText>{conflict}</UserText>
        </Notice>
      ))}
    </>
  );
}
