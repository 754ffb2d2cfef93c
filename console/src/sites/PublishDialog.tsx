import { useMemo, useState } from 'preact/hooks';
import { arrange, type Entry, MAX_FILES, suggestName, totalBytes } from '../add/files';
import type { Site } from '../api/schema';
import { text } from '../text';
import { Copyable } from '../ui/Copyable';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox, LinesField, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { findWork } from '../work/work';
import { checkPublish, findFolder, startPublish } from './publish';

const words = text.sites;

/** Browsers and other servers look for files in .well-known, so that folder does not count as hidden. */
const HIDDEN_PART = /\/\.(?!well-known(\/|$)).*/s;

export function PublishDialog({ site, chosen }: { site: Site; chosen: Entry[] }) {
  const [includesHidden, setIncludesHidden] = useState(false);
  const [preview, setPreview] = useState(false);
  const [previewName, setPreviewName] = useState('');
  const [message, setMessage] = useState('');
  const [skipBadRules, setSkipBadRules] = useState(false);
  const entries = useMemo(() => arrange(chosen, includesHidden, HIDDEN_PART), [chosen, includesHidden]);
  const [folder, hidden] = useMemo(
    () => [findFolder(chosen), chosen.filter(({ path }) => HIDDEN_PART.test(path)).length] as const,
    [chosen],
  );
  const hasIndex = entries.some(({ path }) => path === (folder ? `${folder}/index.html` : 'index.html'));
  const hasRules = entries.some(({ path }) => /(^|\/)_(redirects|headers)$/.test(path));
  const size = text.add.chosen(entries.filter(({ file }) => file).length, totalBytes(entries));
  const isTooLarge = chosen.length > MAX_FILES;
  // Of two uploads, the one that ends last would go live.
  const isBusy = !preview && findWork('publish', site.id)?.needsPage;

  async function run() {
    const choices = { preview, previewName: preview ? previewName.trim() : '', message: message.trim(), skipBadRules };
    await checkPublish(site, entries, choices);
    startPublish(site, entries, choices);
  }

  return (
    <FormDialog
      title={words.publishTitle(site.name)}
      attempt={text.attempts.publish}
      confirm={words.publish}
      isBlocked={isTooLarge || isBusy}
      action={run}
    >
      <p>{(preview ? words.previewMeaning : words.publishMeaning)(suggestName(entries), size)}</p>
      <LinesField label={words.message} hint={words.messageHint} value={message} onChange={setMessage} />
      {site.upload && <Checkbox label={words.asPreview} value={preview} onChange={setPreview} />}
      {preview && <TextField label={words.previewName} hint={words.previewNameHint} value={previewName} onChange={setPreviewName} />}
      {hasRules && <Checkbox label={words.skipBadRules} value={skipBadRules} onChange={setSkipBadRules} />}
      {hidden > 0 && <Checkbox label={text.add.hidden(hidden)} value={includesHidden} onChange={setIncludesHidden} />}
      {isBusy && <Notice tone="busy">{words.stillUploading}</Notice>}
      {!hasIndex && !isTooLarge && <Notice tone="warning">{words.noIndex}</Notice>}
      {isTooLarge && (
        <Notice tone="warning">
          {text.add.tooMany(MAX_FILES)}
          <Copyable name={text.command} value={`ipfs-cluster-ctl sites publish ${site.name} FOLDER`} />
        </Notice>
      )}
    </FormDialog>
  );
}
