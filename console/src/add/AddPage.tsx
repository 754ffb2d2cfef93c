import { useMemo, useState } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { sendBatches } from '../api/batches';
import { call } from '../api/client';
import { links } from '../links';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Copyable } from '../ui/Copyable';
import { Failure } from '../ui/Failure';
import { LinesField, Select } from '../ui/fields';
import { Page } from '../ui/layout';
import { Notice } from '../ui/Status';
import { notify } from '../ui/Toast';
import { useAction } from '../ui/useAction';
import { type Draft, EMPTY_DRAFT, toOptions } from './draft';
import { FileChooser } from './FileChooser';
import { chosenEntries, type Entry, entriesToSend, findRepeatedPath, hasSeveral, isWrapped, MAX_FILES } from './files';
import { MoreFields } from './MoreFields';
import { OptionFields } from './OptionFields';
import { Plan } from './Plan';
import { formatPinList, readPinList, withOptions } from './pinList';
import { UploadStatus } from './UploadStatus';
import { startUpload, suggestName, upload } from './upload';

function findObstacle(entries: Entry[]) {
  if (entries.length > MAX_FILES)
    return (
      <>
        {text.add.tooMany(MAX_FILES)}
        <Copyable name={text.command} value="ipfs-cluster-ctl add -r --cid-version 1 FOLDER" />
      </>
    );
  const repeated = findRepeatedPath(entries);
  return repeated && text.add.repeated(repeated);
}

export function AddPage() {
  const { query, route } = useLocation();
  const [cids, setCids] = useState(query.cid ?? '');
  // The choice appears only after the peer has refused the list.
  const [format, setFormat] = useState<string>();
  const [draft, setDraft] = useState({ ...EMPTY_DRAFT, name: query.name ?? '' });
  const change = (changed: Partial<Draft>) => setDraft((last) => ({ ...last, ...changed }));
  const chosen = chosenEntries.value;
  const hasFiles = chosen.length > 0;
  const isSeparate = hasSeveral.value && !isWrapped.value;
  const [obstacle, suggestion] = useMemo(() => [findObstacle(chosen), suggestName(chosen)] as const, [chosen]);

  function clearForm() {
    if (chosenEntries.value !== chosen) return;
    chosenEntries.value = [];
    isWrapped.value = false;
    change({ name: '' });
  }

  async function pinCids() {
    if (upload.value?.isDone) upload.value = undefined;
    const pins = await readPinList(cids, format ?? '').catch((error) => {
      setFormat(format ?? '');
      throw error;
    });
    if (pins.size === 0) throw new Error(text.add.emptyList);
    const [items, options] = [[...pins.keys()], toOptions(draft)];
    const toRequests = (part: string[]) => part.flatMap((cid) => pins.get(cid) ?? []).map((listed) => withOptions(listed, options));
    const { done, failed } = await sendBatches(items, (part) => call('PinService/BatchCreatePins', { requests: toRequests(part) }));
    setFormat(undefined);
    if (done.length > 0) notify(text.add.pinned(done.length));
    setCids(formatPinList(failed.flatMap(({ item }) => pins.get(item) ?? [])));
    if (failed[0]) throw new Error(text.partlyFailed(failed.length, items.length, failed[0].item, failed[0].reason));
    route(done[0] && done.length === 1 ? links.pin(done[0]) : links.pins());
  }

  const { run, isBusy, error } = useAction(() => (hasFiles ? startUpload(entriesToSend.value, draft, isSeparate, clearForm) : pinCids()));
  const isBlocked = isBusy || (hasFiles ? Boolean(obstacle) || upload.value?.isRunning : !cids.trim());
  return (
    <Page title={text.add.title}>
      <form class="card" onSubmit={run}>
        <div class="halves">
          <div class="stack">
            <FileChooser />
            {obstacle && (
              <Notice tone="warning" role="alert">
                {obstacle}
              </Notice>
            )}
            {!hasFiles && <LinesField label={text.add.cids} hint={text.add.cidsHint} value={cids} onChange={setCids} />}
            {!hasFiles && format !== undefined && (
              <Select label={text.add.format} options={text.add.formats} value={format} onChange={setFormat} />
            )}
          </div>
          <div class="stack">
            <OptionFields draft={draft} onChange={change} namePlaceholder={suggestion} hidesName={isSeparate} />
            <MoreFields draft={draft} onChange={change} hasFiles={hasFiles} />
          </div>
        </div>
        <UploadStatus />
        {error && <Failure attempt={text.attempts.pin} error={error} onRetry={run} />}
        <footer class="row end">
          <Plan draft={draft} />
          <Button kind="primary" isBlocked={isBlocked}>
            {hasFiles ? text.add.upload : text.add.pin}
          </Button>
        </footer>
      </form>
    </Page>
  );
}
