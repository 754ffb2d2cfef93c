import type { FolderDifference } from '../api/schema';
import { stream } from '../api/stream';
import { withQuery } from '../links';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { UserText } from '../ui/UserText';

const MAX_LISTED = 1000;

const words = text.folder.versions;

async function compare(from: string, to: string, cancel: AbortSignal) {
  const found: FolderDifference[] = [];
  const stop = new AbortController();
  const signal = AbortSignal.any([cancel, stop.signal]);
  for await (const difference of stream<FolderDifference>(withQuery('folders:diff', { from, to }), { signal })) {
    if (found.push(difference) > MAX_LISTED) break;
  }
  stop.abort();
  return found;
}

/** Lists the paths in which two pinned versions differ. */
export function Differences({ from, to }: { from: string; to: string }) {
  const query = useTask(`${from} ${to}`, (signal) => compare(from, to, signal));
  return (
    <Loaded query={query}>
      {(found) => (
        <ul class="findings differences">
          {found.length === 0 && <li>{words.same}</li>}
          {found.slice(0, MAX_LISTED).map(({ path, kind, type }) => (
            <li key={path}>
              <span class="tag">{words.differences[kind]}</span> <UserText>{type === 'ENTRY_TYPE_DIRECTORY' ? `${path}/` : path}</UserText>
            </li>
          ))}
          {found.length > MAX_LISTED && <li>{words.cutOff(MAX_LISTED)}</li>}
        </ul>
      )}
    </Loaded>
  );
}
