import type { Entry } from '../add/files';
import { hasStatus } from '../api/ApiError';
import { call } from '../api/client';
import { isFolder, joinPath, type Listed, parentOf } from '../content/entries';
import { getListing } from '../content/Listing';
import type { Target } from './manager';

/** Returns whether a path, or a directory above it, is one of some paths. */
export const isCovered = (paths: ReadonlySet<string>, path: string): boolean =>
  path !== '' && (paths.has(path) || isCovered(paths, parentOf(path)));

/** Reads the newest version of a folder, and returns the means to look its paths up. */
export async function readNewest(name: string, signal?: AbortSignal) {
  const { folder, versions } = await call('FolderService/ListFolderVersions', { folder: name }, signal);
  const cid = folder?.heads[0]?.cid ?? '';
  const directories = new Map<string, Map<string, Listed>>();

  async function hasDirectory(path: string) {
    if (!path) return true;
    const siblings = directories.get(parentOf(path));
    if (siblings) return siblings.get(path)?.type === 'ENTRY_TYPE_DIRECTORY';
    const info = await call('ContentService/GetContentInfo', { cid, path }, signal).catch((error) => {
      if (!hasStatus(error, 404)) throw error;
    });
    return info?.type === 'ENTRY_TYPE_DIRECTORY';
  }

  async function list(directory: string) {
    if (!(await hasDirectory(directory))) return [];
    const listing = getListing(cid, directory);
    if (!(await listing.extendTo(Number.POSITIVE_INFINITY, signal))) throw listing.state.peek().error;
    return listing.state.peek().entries;
  }

  async function find(path: string) {
    const parent = parentOf(path);
    if (!directories.has(parent)) directories.set(parent, new Map((await list(parent)).map((entry) => [entry.path, entry])));
    return directories.get(parent)?.get(path);
  }

  return { cid, versions, hasDirectory, find };
}

/** The entries of a folder that an upload meets. The paths are those of the upload. */
export interface Clashes {
  /** The files that it would replace, with their CIDs. */
  replaced: Map<string, string>;
  /** The paths where one side has a file and the other a directory. The peer replaces neither by the other. */
  blocked: Set<string>;
  hasDirectory: boolean;
}

export async function findClashes({ folder, directory }: Target, entries: Entry[], signal: AbortSignal) {
  const newest = await readNewest(folder, signal);
  const clashes: Clashes = { replaced: new Map(), blocked: new Set(), hasDirectory: await newest.hasDirectory(directory) };
  for (const entry of clashes.hasDirectory ? entries : []) {
    let path = '';
    for (const name of entry.path.split('/')) {
      path = joinPath(path, name);
      const present = await newest.find(joinPath(directory, path));
      if (!present) break;
      const isFile = entry.file !== undefined && path === entry.path;
      if (isFile === isFolder(present)) clashes.blocked.add(path);
      else if (isFile) clashes.replaced.set(path, present.cid);
    }
  }
  return clashes;
}
