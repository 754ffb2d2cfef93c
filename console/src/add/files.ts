import { computed, signal } from '@preact/signals';
import { list } from '../format';
import { text } from '../text';
import { notify } from '../ui/Toast';

export const MAX_FILES = 50_000;

/** A file, or without one an empty directory. */
export interface Entry {
  path: string;
  file?: File;
}

export const chosenEntries = signal<Entry[]>([]);
/** The chosen entries that are being uploaded. */
export const sentEntries = signal<Entry[] | undefined>(undefined);
export const includesHidden = signal(false);
/** Whether several chosen files or folders become one pin. */
export const isWrapped = signal(false);

/** The part of a path from its first hidden name on. */
const HIDDEN_PART = /\/\..*/s;

export const isHidden = ({ path }: Entry) => HIDDEN_PART.test(path);
export const totalBytes = (entries: Entry[]) => entries.reduce((sum, { file }) => sum + (file?.size ?? 0), 0);
const topName = ({ path }: Entry) => path.replace(/\/.*/s, '');
export const topNames = (entries: Entry[]) => [...new Set(entries.map(topName))];

export function suggestName(entries: Entry[]) {
  const names = topNames(entries);
  return list(names.length > 3 ? [...names.slice(0, 2), text.add.more(names.length - 2)] : names);
}

/** Adds files to the chosen ones, unless those are being uploaded. Of two files or folders with the same name, the new one counts. */
export function choose(entries: Entry[]) {
  if (entries.length === 0) return;
  const earlier = chosenEntries.value === sentEntries.value ? [] : chosenEntries.value;
  const names = new Set(topNames(entries));
  const replaced = earlier.filter((entry) => names.has(topName(entry)));
  if (replaced.length > 0) notify(text.add.replaced(suggestName(replaced)));
  chosenEntries.value = [...earlier.filter((entry) => !names.has(topName(entry))), ...entries];
}

/** Returns the entries of each chosen file or folder, by its name. */
export function splitByTopName(entries: Entry[]) {
  const groups = new Map(topNames(entries).map((name): [string, Entry[]] => [name, []]));
  for (const entry of entries) groups.get(topName(entry))?.push(entry);
  return groups;
}

/** Puts entries in the order of a walk. As with ipfs-cluster-ctl, a hidden file is left out but its directory stays. */
export function arrange(entries: Entry[], keepsHidden: boolean, hiddenPart = HIDDEN_PART) {
  const kept = entries.map(
    (entry): Entry => (keepsHidden || !hiddenPart.test(entry.path) ? entry : { path: entry.path.replace(hiddenPart, '') }),
  );
  const byKey = new Map(kept.map((entry) => [entry.path.replaceAll('/', '\0'), entry]));
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, entry]) => entry);
}

export const entriesToSend = computed(() => arrange(chosenEntries.value, includesHidden.value));
export const hasSeveral = computed(() => topNames(chosenEntries.value).length > 1);
export const isSeparate = computed(() => hasSeveral.value && !isWrapped.value);

export const fromFiles = (files: Iterable<File>) => Array.from(files, (file) => ({ path: file.webkitRelativePath || file.name, file }));

/** Walks what was dropped, and stops once there is too much for an upload. */
export async function fromDrop(transfer: DataTransfer) {
  const queue = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (!queue.some((item) => item.isDirectory)) return fromFiles(transfer.files);
  const entries: Entry[] = [];
  for (let item = queue.pop(); item && entries.length <= MAX_FILES; item = queue.pop()) {
    const path = item.fullPath.slice(1);
    if (item.isFile) {
      entries.push({ path, file: await new Promise((resolve, reject) => (item as FileSystemFileEntry).file(resolve, reject)) });
      continue;
    }
    const reader = (item as FileSystemDirectoryEntry).createReader();
    const read = () => new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
    let children = await read();
    if (children.length === 0) entries.push({ path });
    for (; children.length > 0; children = await read()) queue.push(...children);
  }
  return entries;
}

/** Returns a path that two of the entries have: one file would replace the other. */
export function findRepeatedPath(entries: Entry[]) {
  const paths = entries.map(({ path }) => path).sort();
  return paths.find((path, i) => path === paths[i + 1]);
}
