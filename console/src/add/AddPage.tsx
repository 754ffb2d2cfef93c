import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { call } from '../api/client';
import type { PinListFormat } from '../api/schema';
import { links } from '../links';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Copyable } from '../ui/Copyable';
import { Failure } from '../ui/Failure';
import { LinesField, Select } from '../ui/fields';
import { Page } from '../ui/layout';
import { Notice } from '../ui/Status';
import { useAction } from '../ui/useAction';
import { findWork } from '../work/work';
import { EMPTY_DRAFT } from './draft';
import { FileChooser } from './FileChooser';
import { chosenEntries, type Entry, entriesToSend, findRepeatedPath, isSeparate, MAX_FILES, suggestName } from './files';
import { changeDraft, draft, openForm, pastedList } from './form';
import { MoreFields } from './MoreFields';
import { OptionFields } from './OptionFields';
import { Plan } from './Plan';
import { pinPasted } from './pinPasted';
import { largestSize, readParts, startUpload } from './upload';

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

function setList(list: string) {
  pastedList.value = list;
}

export function AddPage() {
  const { query, route } = useLocation();
  useLayoutEffect(openForm, []);
  // A link that names a CID asks for a form with that CID alone.
  useLayoutEffect(() => {
    if (query.cid) [chosenEntries.value, pastedList.value, draft.value] = [[], query.cid, { ...EMPTY_DRAFT, name: query.name ?? '' }];
  }, [query.cid, query.name]);
  // The choice appears only after the peer has refused the list.
  const [format, setFormat] = useState<string>();
  const chosen = chosenEntries.value;
  const hasFiles = chosen.length > 0;
  const [obstacle, suggestion] = useMemo(() => [findObstacle(chosen), suggestName(chosen)] as const, [chosen]);
  const size = useMemo(() => (hasFiles ? largestSize(readParts()) : undefined), [entriesToSend.value, isSeparate.value]);

  function showPins([cid, ...others]: string[]) {
    if (location.pathname === links.add()) route(cid && others.length === 0 ? links.pin(cid) : links.pins());
  }

  // The peer reads the whole list first, so that a doubtful line changes nothing.
  async function pinList() {
    const list = { text: pastedList.value, format: (format || undefined) as PinListFormat | undefined };
    const { requests } = await call('PinService/ParsePinList', list).catch((error) => {
      setFormat(format ?? '');
      throw error;
    });
    if (requests.length === 0) throw new Error(text.add.emptyList);
    setFormat(undefined);
    pinPasted(requests, showPins);
  }

  const { run, isBusy, error } = useAction(async () => (hasFiles ? startUpload() : pinList()), text.attempts.pin);
  const isBlocked = isBusy || findWork(hasFiles ? 'upload' : 'pin')?.needsPage || (hasFiles ? Boolean(obstacle) : !pastedList.value.trim());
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
            {!hasFiles && <LinesField label={text.add.cids} hint={text.add.cidsHint} value={pastedList.value} onChange={setList} />}
            {!hasFiles && format !== undefined && (
              <Select label={text.add.format} options={text.add.formats} value={format} onChange={setFormat} />
            )}
          </div>
          <div class="stack">
            <OptionFields draft={draft.value} onChange={changeDraft} namePlaceholder={suggestion} hidesName={isSeparate.value} />
            <MoreFields draft={draft.value} onChange={changeDraft} hasFiles={hasFiles} />
          </div>
        </div>
        {error && <Failure attempt={text.attempts.pin} error={error} onRetry={run} />}
        <footer class="row end">
          <Plan draft={draft.value} uploadSize={size} />
          <Button kind="primary" isBlocked={isBlocked}>
            {hasFiles ? text.add.upload : text.add.pin}
          </Button>
        </footer>
      </form>
    </Page>
  );
}
