import { hasStatus } from '../api/ApiError';
import { call } from '../api/client';
import { ownName } from '../folder/manager';
import { prepareUpload } from '../folder/prepareUpload';
import { findCid } from '../links';
import { text } from '../text';
import type { Control } from '../work/work';
import { type Entry, topNames } from './files';

const READ_TIMEOUT = 10_000;

const words = text.add.takenName;

const isDirectory = (entries: Entry[]) => entries.length > 1 || entries.some(({ path, file }) => !file || path.includes('/'));

/** A pin without a readable copy must not hold up an upload, and no files could be added to it. */
async function isReadableDirectory(cid: string, signal: AbortSignal) {
  const limited = AbortSignal.any([signal, AbortSignal.timeout(READ_TIMEOUT)]);
  const [info] = await Promise.allSettled([call('ContentService/GetContentInfo', { cid }, limited)]);
  return info.status === 'fulfilled' && info.value.type === 'ENTRY_TYPE_DIRECTORY';
}

/** Returns the caller's folder with a name, which may also be a pinned directory that has never been changed. */
async function findFolder(name: string, signal: AbortSignal) {
  if (findCid(name)) return undefined;
  const { pins } = await call('PinService/ListPins', { name, order: 'PIN_ORDER_NAME' }, signal);
  const own = pins.filter(({ folder, editable }) => (folder ? folder.owner === ownName() : editable));
  if (own.length === 0) return undefined;
  const history = await call('FolderService/ListFolderVersions', { folder: name, pageSize: 1 }, signal).catch((error) => {
    if (!hasStatus(error, 404)) throw error;
  });
  const head = history?.folder?.heads[0];
  const hasVersions = own.some(({ folder }) => folder?.name === name);
  return head?.pinned && (hasVersions || (await isReadableDirectory(head.cid, signal))) ? { cid: head.cid, hasVersions } : undefined;
}

/** Returns what a chosen folder contains. Loose files stay as they are. */
function unwrap(entries: Entry[]) {
  const [top = '', ...others] = topNames(entries);
  if (others.length > 0 || !isDirectory(entries)) return entries;
  return entries.map(({ path, file }) => ({ path: path.slice(top.length + 1), file })).filter(({ path }) => path);
}

/**
 * Asks what to do if the name of an upload is that of a folder, and returns whether it is still to be pinned. Only a directory with a
 * typed name becomes the next version of that folder. Anything else becomes a second pin.
 */
export async function confirmName(name: string, isTyped: boolean, entries: Entry[], { ask, signal }: Control) {
  const folder = (isTyped || isDirectory(entries)) && (await findFolder(name, signal));
  if (!folder) return true;
  const outcome = isTyped && folder.hasVersions && isDirectory(entries) ? words.version : words.secondPin;
  if ((await ask([words.exists(name), ' ', outcome.meaning], { add: words.add, pin: outcome.confirm })) === 'pin') return true;
  prepareUpload({ folder: name, cid: folder.cid, directory: '' }, unwrap(entries));
  return false;
}
