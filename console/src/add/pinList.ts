import { findCid, toTarget } from '../links';
import { text } from '../text';

export interface ListedPin {
  target: string;
  name: string;
  direct: boolean;
}

const MAX_LINE_LENGTH = 10_000;
const CID_TITLE = /^(ipfs[ _]?)?(pin[ _])?(cid|hash)$/i;
const NAME_TITLE = /^((file[ _]?)?name|label)$/i;
const MODE_TITLE = /^(type|mode)$/i;

const toWords = (line: string) => line.split(/[\s,;|"'[\]]+/).filter(Boolean);
const toPins = (target = '', name = '', mode = ''): ListedPin[] =>
  mode === 'indirect' ? [] : [{ target: toTarget(target), name, direct: mode === 'direct' }];

/** Splits a row of CSV. Returns nothing if its quotes are out of order. */
function toFields(line: string, separator: string) {
  const field = new RegExp(`(?: *"((?:[^"]|"")*)" *|(?! *")([^${separator}]*))[${separator}]`, 'gy');
  const matches = [...(line + separator).matchAll(field)];
  if (matches.reduce((length, [whole]) => length + whole.length, 0) <= line.length) return undefined;
  return matches.map(([, quoted, plain = '']) => quoted?.replaceAll('""', '"') ?? plain.trim());
}

/** Returns the reader of the rows below a line, if that is the header of a table. */
function readHeader(line: string) {
  const separator = /[\t,;|]/.exec(line)?.[0] ?? ',';
  const titles = toFields(line, separator) ?? [];
  const [cid = -1, name = -1, mode = -1] = [CID_TITLE, NAME_TITLE, MODE_TITLE].map((kind) => titles.findIndex((title) => kind.test(title)));
  if (titles.filter((title) => CID_TITLE.test(title)).length !== 1 || toWords(line).some(findCid)) return undefined;
  return (row: string) => {
    const fields = toFields(row, separator);
    return fields?.[cid] && !fields.slice(titles.length).some(Boolean) ? toPins(fields[cid], fields[name], fields[mode]) : undefined;
  };
}

function readPlainLine(padded: string) {
  const line = padded.trim();
  const [first = '', ...others] = toWords(line);
  const isCid = (word: string) => /^(Qm|baf)[0-9A-Za-z]{5,}$/.test(word) || findCid(word);
  if ([first, ...others].every(findCid)) return [first, ...others].flatMap((word) => toPins(word));
  // A path may have spaces and commas.
  if (!isCid(toTarget(first))) return first.includes('/') || others.length === 0 ? toPins(line) : undefined;
  const [, mode, listedName] = /^\w+ (recursive|direct|indirect)(?: (.*))?$/.exec(line) ?? [];
  if (mode) return toPins(first, listedName, mode);
  if (others.some(findCid)) return undefined;
  const separator = /^[^\s,;|]+ *([\t,;|])/.exec(line)?.[1];
  if (!separator) return toPins(first, line.replace(/^\S+\s*(#.*)?/, ''));
  const fields = toFields(line, separator);
  return fields && !fields.slice(2).some(Boolean) ? toPins(first, fields[1]) : undefined;
}

/** Reads a pasted list whole, so that a doubtful line changes nothing. A repeated CID gets its last name. */
export function parsePinList(list: string) {
  const pins = new Map<string, ListedPin>();
  let readRow: ReturnType<typeof readHeader>;
  for (const [i, line] of list
    .replace(/[\u200b\ufeff]/g, '')
    .split('\n')
    .entries()) {
    if (line.length > MAX_LINE_LENGTH) throw new Error(text.add.longLine(i + 1, MAX_LINE_LENGTH));
    // In a table, a name in the first column may begin with #.
    const isComment = line.trimStart().startsWith('#') && !(readRow?.(line)?.[0] && toWords(line).some(findCid));
    if (isComment || toWords(line).length === 0) continue;
    const header = readHeader(line);
    readRow = header ?? readRow;
    const found = header ? [] : (readRow ?? readPlainLine)(line);
    if (!found) throw new Error(text.add.unclearLine(i + 1));
    for (const pin of found) pins.set(pin.target, pin);
  }
  if (pins.size === 0) throw new Error(text.add.emptyList);
  return pins;
}

/** Writes pins as a list that `parsePinList` reads. */
export function formatPinList(pins: ListedPin[]) {
  if (pins.every(({ name, direct }) => !name && !direct)) return pins.map(({ target }) => target).join('\n');
  const quote = (field: string) => `"${field.replaceAll('"', '""')}"`;
  return ['cid,name,type', ...pins.map((pin) => `${quote(pin.target)},${quote(pin.name)},${pin.direct ? 'direct' : ''}`)].join('\n');
}
