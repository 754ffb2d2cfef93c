import { useMemo, useRef, useState } from 'preact/hooks';
import { EMPTY_DRAFT, toOptions } from '../add/draft';
import { arrange, type Entry, MAX_FILES, topNames, totalBytes } from '../add/files';
import { toMultipart } from '../add/multipart';
import { suggestName } from '../add/upload';
import { postFiles, toAddUrl } from '../api/add';
import { call } from '../api/client';
import type { PublishSiteRequest, Site } from '../api/schema';
import { percent } from '../format';
import { text } from '../text';
import { Bar } from '../ui/Bar';
import { Copyable } from '../ui/Copyable';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, LinesField, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { notify } from '../ui/Toast';
import { notifyWarnings } from './Findings';

const words = text.sites;

/** Browsers and other servers look for files in .well-known, so that folder does not count as hidden. */
const HIDDEN_PART = /\/\.(?!well-known(\/|$)).*/s;

/** Returns the folder that becomes the root of the site. Without one, the entries are wrapped in a new folder. */
function findFolder(entries: Entry[]) {
  const [name, ...others] = topNames(entries);
  return others.length === 0 && !entries.some(({ path, file }) => file && path === name) ? name : undefined;
}

type Choices = Pick<PublishSiteRequest, 'preview' | 'previewName' | 'message' | 'skipBadRules'>;

async function publish(site: Site, entries: Entry[], choices: Choices, signal: AbortSignal, onProgress: (fraction: number) => void) {
  // The version takes the place of this pin. If publishing fails, the pin expires.
  const pin = toOptions({ ...EMPTY_DRAFT, name: site.upload?.name ?? site.name, expiry: site.upload?.ttl ?? '' });
  const options = { ...pin, minCopies: site.replicationMin, maxCopies: site.replicationMax };
  // With the base, the owner is not charged again for the files that have stayed the same.
  const url = toAddUrl(options, '', !findFolder(entries), site.upload?.base);
  const cid = await postFiles(url, await toMultipart(entries, signal, () => {}), signal, onProgress);
  const version = await call('SiteService/PublishSite', { ...choices, name: site.id, cid, endUpload: true });
  if (version.unchanged) notify(words.unchanged);
  else notifyWarnings(version.warnings);
}

export function PublishDialog({ site, chosen }: { site: Site; chosen: Entry[] }) {
  const [includesHidden, setIncludesHidden] = useState(false);
  const [preview, setPreview] = useState(false);
  const [previewName, setPreviewName] = useState('');
  const [message, setMessage] = useState('');
  const [skipBadRules, setSkipBadRules] = useState(false);
  const [sent, setSent] = useState<number>();
  const stop = useRef(new AbortController());
  const entries = useMemo(() => arrange(chosen, includesHidden, HIDDEN_PART), [chosen, includesHidden]);
  const [folder, hidden] = useMemo(
    () => [findFolder(chosen), chosen.filter(({ path }) => HIDDEN_PART.test(path)).length] as const,
    [chosen],
  );
  const hasIndex = entries.some(({ path }) => path === (folder ? `${folder}/index.html` : 'index.html'));
  const hasRules = entries.some(({ path }) => /(^|\/)_(redirects|headers)$/.test(path));
  const size = text.add.chosen(entries.filter(({ file }) => file).length, totalBytes(entries));
  const isTooLarge = chosen.length > MAX_FILES;

  async function run() {
    const { signal } = stop.current;
    setSent(0);
    try {
      const choices = { preview, previewName: preview ? previewName.trim() : '', message: message.trim(), skipBadRules };
      await publish(site, entries, choices, signal, setSent);
    } catch (error) {
      // Stop closes the dialog, and nothing is published.
      if (!signal.aborted) throw error;
    } finally {
      setSent(undefined);
    }
  }

  return (
    <FormDialog
      title={words.publishTitle(site.name)}
      attempt={text.attempts.publish}
      confirm={words.publish}
      isBlocked={isTooLarge}
      action={run}
      onStop={sent === 1 ? undefined : () => stop.current.abort()}
    >
      <p>{(preview ? words.previewMeaning : words.publishMeaning)(suggestName(entries), size)}</p>
      {sent === undefined && (
        <>
          <LinesField label={words.message} hint={words.messageHint} value={message} onChange={setMessage} />
          {site.upload && <Checkbox label={words.asPreview} value={preview} onChange={setPreview} />}
          {preview && <TextField label={words.previewName} hint={words.previewNameHint} value={previewName} onChange={setPreviewName} />}
          {hasRules && <Checkbox label={words.skipBadRules} value={skipBadRules} onChange={setSkipBadRules} />}
        </>
      )}
      {hidden > 0 && sent === undefined && <Checkbox label={text.add.hidden(hidden)} value={includesHidden} onChange={setIncludesHidden} />}
      {!hasIndex && !isTooLarge && <Notice tone="warning">{words.noIndex}</Notice>}
      {isTooLarge && (
        <Notice tone="warning">
          {text.add.tooMany(MAX_FILES)}
          <Copyable name={text.command} value={`ipfs-cluster-ctl sites publish ${site.name} FOLDER`} />
        </Notice>
      )}
      {sent !== undefined && (
        <div class="gauge">
          <Bar fraction={sent} />
          {sent === 1 ? text.add.storing : percent(sent)}
        </div>
      )}
    </FormDialog>
  );
}
