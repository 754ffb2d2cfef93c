import { EMPTY_DRAFT, toOptions } from '../add/draft';
import { type Entry, suggestName, topNames, totalBytes } from '../add/files';
import { checkUpload, sendFiles } from '../add/transfer';
import { hasStatus, toError } from '../api/ApiError';
import { toAddUrl } from '../api/add';
import { call } from '../api/client';
import { untilAnswered } from '../api/lostAnswers';
import type { PublishSiteRequest, Site, SiteVersion } from '../api/schema';
import { links } from '../links';
import { refresh } from '../state/polling';
import { text } from '../text';
import { UserText } from '../ui/UserText';
import { type Control, type Job, type Report, startWork } from '../work/work';
import { Findings } from './Findings';
import { hasFailed, isWaiting, latestBefore } from './SiteStatus';

const words = text.sites;
const MAX_FINDINGS = 3;
const RETRY_DELAY = 3000;

export type Choices = Pick<PublishSiteRequest, 'preview' | 'previewName' | 'message' | 'skipBadRules'>;

/** Returns the folder that becomes the root of the site. Without one, the entries are wrapped in a new folder. */
export function findFolder(entries: Entry[]) {
  const [name, ...others] = topNames(entries);
  return others.length === 0 && !entries.some(({ path, file }) => file && path === name) ? name : undefined;
}

const toCopies = (site: Site) => ({ minCopies: site.replicationMin, maxCopies: site.replicationMax });

/** Throws what the peer would refuse after the upload. */
export async function checkPublish(site: Site, entries: Entry[], choices: Choices, signal?: AbortSignal) {
  await call('SiteService/PublishSite', { ...choices, name: site.id, validateOnly: true }, signal);
  await checkUpload(toCopies(site), totalBytes(entries), signal);
}

function toReport(site: Site, version: SiteVersion, unchanged: boolean): Report {
  const { errors, warnings, reason, preview } = version;
  const success = unchanged ? words.unchanged : (preview ? words.previewReady : words.wentLive)(site.name);
  const content = (
    <>
      <p>{hasFailed(version) ? (errors.length > 0 ? words.wasRejected : words.hasFailed)(site.name) : success}</p>
      <Findings lines={(hasFailed(version) ? (errors.length > 0 ? errors : [reason]) : warnings).slice(0, MAX_FINDINGS)} />
    </>
  );
  const actions = (
    <a class="button" href={links.site(site.id)}>
      {words.show}
    </a>
  );
  return { tone: hasFailed(version) ? 'bad' : 'good', content, actions };
}

/** Waits until a new version is live or has failed. The peer needs no page for that, so a lost connection only delays the report. */
async function follow(site: Site, added: SiteVersion, { signal, show, proceed }: Control): Promise<Report> {
  const showWaiting = (detail: string) => show({ detail: <UserText>{detail || words.states.waiting}</UserText>, stage: 'handedOver' });
  refresh();
  let version = added;
  showWaiting('');
  while (isWaiting(version)) {
    await proceed();
    try {
      version = await call('SiteService/GetSiteVersion', { name: site.id, version: added.id, wait: true }, signal);
      showWaiting(version.reason);
    } catch (error) {
      signal.throwIfAborted();
      if (hasStatus(error, 404)) return { tone: 'warning', content: words.wasRemoved(site.name) };
      showWaiting(toError(error).message);
      await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY));
    }
  }
  return toReport(site, version, added.unchanged);
}

/** Has the peer add a version with a content. After a lost answer it first looks for that version, which another may have followed. */
function addOnce(site: Site, cid: string, add: () => Promise<SiteVersion>) {
  const isNew = (version: SiteVersion) => version.cid === cid && Number(version.number) > Number(site.latest?.number ?? 0);
  let wasSent = false;
  return untilAnswered(async () => {
    const made = wasSent && (await call('SiteService/ListSiteVersions', { name: site.id })).versions.find(isNew);
    wasSent = true;
    return made || add();
  });
}

/** Adds a version as a work, which ends when that version is live or has failed. */
function addVersion(site: Site, job: Pick<Job, 'attempt' | 'kind' | 'upload'>, add: (control: Control) => Promise<SiteVersion>) {
  async function run(control: Control) {
    control.show({ stage: 'final' });
    return follow(site, await add(control), control);
  }
  latestBefore.set(startWork({ kind: 'publish', subject: site.id, title: words.publishing(site.name), run, ...job }), site.latest?.id);
}

/** Makes a kept version or a preview live. */
export function makeLive(site: Site, { id, cid, preview }: SiteVersion) {
  const method = preview ? 'SiteService/PromoteSite' : 'SiteService/RollBackSite';
  const attempt = preview ? text.attempts.promote : text.attempts.rollBack;
  addVersion(site, { attempt }, () => addOnce(site, cid, () => call(method, { name: site.id, version: id })));
}

export function startPublish(shown: Site, entries: Entry[], choices: Choices) {
  async function add(control: Control) {
    control.show({});
    // A retry must get the settings that the site has by then.
    const site = await call('SiteService/GetSite', { name: shown.id }, control.signal);
    // The version takes the place of this pin. The peer removes it if it refuses the version, and otherwise it expires.
    const pin = toOptions({ ...EMPTY_DRAFT, name: site.upload?.name ?? site.name, expiry: site.upload?.ttl ?? '' });
    // With the base, the owner is not charged again for the files that have stayed the same.
    const url = toAddUrl({ ...pin, ...toCopies(site) }, '', !findFolder(entries), site.upload?.base);
    const { cid } = await sendFiles(url, entries, control, control.show);
    await control.proceed();
    return addOnce(site, cid, () => call('SiteService/PublishSite', { ...choices, name: site.id, cid, endUpload: true }));
  }
  const upload = { name: suggestName(entries), href: links.site(shown.id) };
  addVersion(shown, { attempt: words.couldNotPublish(shown.name), kind: choices.preview ? 'preview' : 'publish', upload }, add);
}
