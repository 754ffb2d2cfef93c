import { hasStatus } from '../api/ApiError';
import { call } from '../api/client';
import { ownName } from '../folder/manager';
import { prepareUpload } from '../folder/prepareUpload';
import { findCid } from '../links';
import { text } from '../text';
import type { Control } from '../work/work';
import { type Entry, topNames } from './files';

const READ_TIMEOUT = 10_000;
const RECENT_VERSIONS = 10;

const words = text.add.takenName;

const isDirectory = (entries: Entry[]) => entries.length > 1 || entries.some(({ path, file }) => !file || path.includes('/'));

/** A pin without a readable copy must not hold up an upload, and no files could be added to it. */
async function isReadableDirectory(cid: string, signal: AbortSignal) {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(READ_TIMEOUT)]);
  const [info] = await Promise.allSettled([call('ContentService/GetContentInfo', { cid }, limited)]);
  return info.status === 'fulfilled' && info.value.type === 'ENTRY_TYPE_DIRECTORY';
}

const readHistory = (folder: string, signal: AbortSignal) =>
  call('FolderService/ListFolderVersions', { folder, pageSize: RECENT_VERSIONS }, signal).catch((error) => {
    if (!hasStatus(error, 404)) throw error;
  });

async function listOwnPins(name: string, signal: AbortSignal) {
  if (findCid(name)) return [];
  const { pins } = await call('PinService/ListPins', { name, order: 'PIN_ORDER_NAME' }, signal);
  return pins.filter(({ folder, editable }) => (folder ? folder.owner === ownName() : editable));
}

/** Returns the caller's folder with a name, which may also be a pinned directory that has never been changed. */
async function findFolder(name: string, signal: AbortSignal) {
  const own = await listOwnPins(name, signal);
  if (own.length === 0) return undefined;
  const head = (await readHistory(name, signal))?.folder?.heads[0];
  const hasVersions = own.some(({ folder }) => folder?.name === name);
  return head?.pinned && (hasVersions || (await isReadableDirectory(head.cid, signal))) ? { head, hasVersions } : undefined;
}

/** Returns what a chosen folder contains. Loose files stay as they are. */
function unwrap(entries: Entry[]) {
  const [top = '', ...others] = topNames(entries);
  if (others.length > 0 || !isDirectory(entries)) return entries;
  return entries.map(({ path, file }) => ({ path: path.slice(top.length + 1), file })).filter(({ path }) => path);
}

/** What the user has decided about the name of an upload. */
export interface Consent {
  isPinned: boolean;
  /** The ID of the folder's version whose files the upload may replace. */
  replaced?: string;
}

/**
 * Asks what to do if the name of an upload is that of a folder. Only a directory with a typed name becomes the next version of that
 * folder. Anything else becomes a second pin. An earlier consent to replace the files lasts only while the folder stays the same.
 */
export async function confirmName(name: string, isTyped: boolean, entries: Entry[], { ask, signal }: Control, earlier?: Consent) {
  const mayReplace = isTyped && isDirectory(entries);
  if (earlier && !(earlier.isPinned && mayReplace)) return earlier;
  for (let consent: Consent | undefined = earlier; ;) {
    const folder = (isTyped || isDirectory(entries)) && (await findFolder(name, signal));
    if (!folder) return { isPinned: true };
    const replaced = mayReplace && folder.hasVersions ? folder.head.id : undefined;
    if (consent && (!replaced || consent.replaced === replaced)) return consent;
    const outcome = replaced ? words.version : words.secondPin;
    const situation = consent?.replaced ? words.changed(name) : words.exists(name);
    if ((await ask([situation, ' ', outcome.meaning], { add: words.add, pin: outcome.confirm })) === 'add') {
      prepareUpload({ folder: name, cid: folder.head.cid, directory: '' }, unwrap(entries));
      return { isPinned: false };
    }
    consent = { isPinned: true, replaced };
  }
}

/**
 * Returns the version of a folder that an upload has replaced without consent, if there is one. An add takes no condition, so it also
 * follows a version that was made while its files were sent.
 */
export async function findUnseenVersion(name: string, entries: Entry[], cid: string, consent: Consent | undefined, signal: AbortSignal) {
  if (!isDirectory(entries) || !(await listOwnPins(name, signal)).some(({ folder }) => folder?.name === name)) return undefined;
  const versions = (await readHistory(name, signal))?.versions ?? [];
  const added = versions.find((version) => version.cid === cid);
  if (added?.kind !== 'FOLDER_VERSION_KIND_ADD' || added.id === consent?.replaced) return undefined;
  return versions.find((version) => added.parents.includes(version.id) && version.id !== consent?.replaced);
}
