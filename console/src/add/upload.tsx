import { hasStatus, mayBeCut, toError } from '../api/ApiError';
import { toAddUrl, type Uploaded } from '../api/add';
import { needsPieces } from '../api/resumable';
import type { FolderVersion } from '../api/schema';
import { ItemList, ItemNotice } from '../bulk/ItemList';
import { ownName } from '../folder/manager';
import { links } from '../links';
import { ShareDialog } from '../pin/ShareDialog';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { type Control, type Progress, type Report, startWork } from '../work/work';
import { type Draft, toOptions, toPlanRequest } from './draft';
import { type AddedPin, ExistingPins, isRemarkable, readKept } from './existing';
import {
  chosenEntries,
  type Entry,
  entriesToSend,
  isSeparate,
  isWrapped,
  sentEntries,
  splitByTopName,
  suggestName,
  topNames,
  totalBytes,
} from './files';
import { changeDraft, draft, followForm, tidyForm } from './form';
import { type Consent, confirmName, findUnseenVersion } from './takenName';
import { checkUpload, sendFiles, sendLargeFile } from './transfer';

const words = text.add;

/** The files that become one pin. */
interface Part {
  name: string;
  entries: Entry[];
}

type UploadedPin = AddedPin & Uploaded & { unseen?: FolderVersion };

/** Returns the pins that the form would make: one, or one for each chosen file or folder. */
export function readParts(): Part[] {
  const entries = entriesToSend.value;
  if (!isSeparate.value) return [{ name: draft.value.name || suggestName(entries), entries }];
  return Array.from(splitByTopName(entries), ([name, entries]) => ({ name, entries }));
}

export const largestSize = (parts: Part[]) => parts.reduce((max, { entries }) => Math.max(max, totalBytes(entries)), 0);

function toUrl({ name, entries }: Part, options: Draft) {
  // The content may be pinned already. It then keeps the labels that the form leaves empty, and a file's name replaces no title.
  const labels = new URLSearchParams({ 'default-name': name });
  return `${toAddUrl(toOptions(options), options.chunker, topNames(entries).length > 1)}&${labels}`;
}

/** A pin that is one large file continues after a break. Its pieces need quota, which a plain upload of pinned content does not. */
async function sendPart(part: Part, options: Draft, hasQuota: boolean, control: Control, show: (progress: Progress) => void) {
  const [first, second] = part.entries;
  const file = hasQuota && !second && !first?.path.includes('/') ? first?.file : undefined;
  const add = { pin: toOptions(options), chunker: options.chunker, cidVersion: 1 };
  async function sendPieces(): Promise<Uploaded | undefined> {
    const sent = file && needsPieces(file) && (await sendLargeFile(file, { options: add }, control, show));
    if (!sent) return undefined;
    return sent.wasFinished ? { ...sent, existing: await readKept(sent.cid, { ...add.pin, name: part.name }, control.signal) } : sent;
  }
  const uploaded = await sendPieces();
  if (uploaded) return uploaded;
  try {
    return await sendFiles(toUrl(part, options), part.entries, control, show);
  } catch (error) {
    const resumed = mayBeCut(error) && (await sendPieces());
    if (resumed) return resumed;
    throw error;
  }
}

/** A report that says more than the user expects must not go with the page, as a good one does. */
const toTone = (pins: UploadedPin[]) =>
  pins.some((pin) => pin.singleCopy || pin.unseen) ? 'warning' : pins.some(isRemarkable) ? 'neutral' : 'good';

function reportOne(pin: UploadedPin): Report {
  const { name, cid, existing, singleCopy, unseen } = pin;
  const content = (
    <>
      {existing ? (
        <ExistingPins pins={[pin]} />
      ) : (
        <p>
          <b>{words.added(name)}</b>
        </p>
      )}
      {unseen && <p>{words.takenName.replacedUnseen(unseen.number, unseen.pinned)}</p>}
      {singleCopy && <p>{words.singleCopy}</p>}
      <code>{cid}</code>
    </>
  );
  const actions = (
    <>
      <a class="button" href={unseen ? links.folder({ name, owner: ownName() }) : links.pin(cid)}>
        {unseen ? text.folder.show : words.showPin}
      </a>
      <Button onClick={() => openDialog(<ShareDialog cid={cid} />)}>{text.share.title}</Button>
    </>
  );
  return { tone: toTone([pin]), content, actions };
}

function reportSeveral(added: UploadedPin[]): Report {
  // Files with the same content are one pin, which keeps the name that was uploaded first.
  const pins = [...new Map(added.toReversed().map((pin) => [pin.cid, pin])).values()].reverse();
  const created = pins.filter(({ existing }) => !existing);
  const content = (
    <>
      <p>
        {created.length > 0 && <b>{words.pinned(created.length)}</b>} {pins.length < added.length && words.shared}
      </p>
      <ItemList items={created} />
      <ExistingPins pins={pins} />
      <ItemNotice tone="warning" items={pins.filter(({ singleCopy }) => singleCopy)} says={words.singleCopies} />
    </>
  );
  const actions = (
    <a class="button" href={links.pins()}>
      {words.showPins}
    </a>
  );
  return { tone: toTone(pins), content, actions };
}

/** Uploads what the form has, pin by pin. "Try again" continues with the first that is not pinned, and with the form's present options. */
export function startUpload() {
  const chosen = chosenEntries.value;
  const isInForm = () => chosenEntries.value === chosen;
  const read = followForm(isInForm, () => ({ parts: readParts(), options: isSeparate.value ? { ...draft.value, name: '' } : draft.value }));
  const pinned = new Map<string, UploadedPin>();
  const answers = new Map<string, Consent>();
  const keyOf = (name: string, isTyped: boolean) => `${isTyped} ${name}`;

  /** Leaves out the parts that go into a folder instead. A retry asks again only about a name or a folder that has changed. */
  async function confirmNames(parts: Part[], isTyped: boolean, control: Control) {
    for (const { name, entries } of parts) {
      const key = keyOf(name, isTyped);
      answers.set(key, await confirmName(name, isTyped, entries, control, answers.get(key)));
    }
    return parts.filter(({ name }) => answers.get(keyOf(name, isTyped))?.isPinned);
  }

  async function run(control: Control): Promise<Report | undefined> {
    const { parts: all, options } = read();
    const parts = await confirmNames(all, options.name !== '', control);
    const listAdded = () => parts.flatMap(({ name }) => pinned.get(name) ?? []);
    const rest = parts.filter(({ name }) => !pinned.has(name));
    let name = rest[0]?.name ?? '';
    let sent = 0;
    sentEntries.value = chosen;
    try {
      const plan = rest.length > 0 ? await checkUpload(toPlanRequest(options), largestSize(rest), control.signal) : undefined;
      for (const [i, part] of rest.entries()) {
        name = part.name;
        sent = 0;
        const before = parts.length - rest.length + i;
        const title = words.uploading(name, before + 1, parts.length);
        const uploaded = await sendPart(part, options, !plan?.onlyIfRepeated, control, ({ fraction = 0, detail, stage }) => {
          sent = fraction;
          control.show({ title, detail, fraction: (before + fraction) / parts.length, stage: part === rest.at(-1) ? stage : undefined });
        });
        const pin = { ...uploaded, name, expires: options.expiry !== '' };
        pinned.set(name, pin);
        if (options.name === '') continue;
        // The pin is made, so a failure to read the history must not be reported as a failed upload.
        const [found] = await Promise.allSettled([
          findUnseenVersion(name, part.entries, pin.cid, answers.get(keyOf(name, true)), control.signal),
        ]);
        if (found.status === 'fulfilled') pinned.set(name, { ...pin, unseen: found.value });
        else console.warn('cannot tell which version the upload has replaced:', found.reason);
      }
    } catch (error) {
      const count = listAdded().length;
      if (control.signal.aborted) return count > 0 ? { tone: 'neutral', content: words.partlyAdded(count, parts.length) } : undefined;
      const continues = count > 0 && words.continues(count, parts.length, name);
      if (!hasStatus(error, 0)) return { tone: 'bad', error: toError(error), content: continues || words.notPinned(name) };
      return { tone: 'bad', canRetry: true, content: [sent < 1 ? words.brokeOff(name, sent) : words.unconfirmed(name), ' ', continues] };
    } finally {
      sentEntries.value = undefined;
    }

    if (isInForm()) {
      chosenEntries.value = [];
      isWrapped.value = false;
      changeDraft({ name: '' });
      tidyForm();
    }
    const [first, ...others] = listAdded();
    return first && (others.length === 0 ? reportOne(first) : reportSeveral(listAdded()));
  }

  const upload = { name: suggestName(chosen), href: links.add() };
  startWork({ kind: 'upload', subject: 'upload', upload, title: words.running, attempt: text.attempts.upload, run });
}
