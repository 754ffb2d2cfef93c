import { CornerLeftUp, Folder } from 'lucide';
import { useState } from 'preact/hooks';
import type { Input } from '../api/client';
import type { FolderStep } from '../api/schema';
import { isFolder, joinPath, type Listed, parentOf } from '../content/entries';
import { useListing } from '../content/Listing';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { FormDialog } from '../ui/FormDialog';
import { TextField } from '../ui/fields';
import { Loading } from '../ui/Loaded';
import { notify } from '../ui/Toast';
import { UserText } from '../ui/UserText';
import { useForm } from '../ui/useForm';
import { EarlierVersions } from './EarlierVersions';
import { change, type Target } from './manager';
import { PathList } from './PathList';

const words = text.folder;

interface Props {
  target: Target;
  entries: Listed[];
  onDone: () => void;
}

/** The messages name no files, because a purge of a file erases only its paths from the later versions. */
async function apply({ folder, follow }: Target, steps: Input<FolderStep>[], message: string) {
  const { cid, base, warnings } = await change(folder, steps, message);
  if (cid === base) return false;
  notify([`${message}.`, ...warnings].join(' '));
  follow();
  return true;
}

/** A search can list a directory together with entries in it, which go where the directory goes. */
function listOutermost(entries: Listed[]) {
  const paths = new Set(entries.map(({ path }) => path));
  const isCovered = (path: string): boolean => path !== '' && (paths.has(path) || isCovered(parentOf(path)));
  return entries.filter(({ path }) => !isCovered(parentOf(path)));
}

function useName(initial: string) {
  const { values, bind, isChanged } = useForm({ name: initial });
  const name = values.name.trim();
  const error = name.includes('/') || /^\.\.?$/.test(name) ? words.badName : undefined;
  const field = <TextField required label={text.columns.name} hint={error} error={error} {...bind('name')} />;
  return { name, field, isBlocked: !name || !isChanged('name') || name === initial || error !== undefined };
}

export function NewDirectoryDialog({ target }: { target: Target }) {
  const { name, field, isBlocked } = useName('');
  async function create() {
    const step = { makeDirectory: { path: joinPath(target.directory, name) } };
    if (!(await apply(target, [step], words.create.done))) throw new Error(words.create.exists(name));
  }
  return (
    <FormDialog
      title={words.create.title}
      attempt={words.attempts.create}
      confirm={words.create.confirm}
      isBlocked={isBlocked}
      action={create}
    >
      {field}
    </FormDialog>
  );
}

export function RenameDialog({ target, entries: [entry], onDone }: Props) {
  const { name: old = '', path: from = '' } = entry ?? {};
  const { name, field, isBlocked } = useName(old);
  const rename = () =>
    apply(target, [{ move: { from, to: joinPath(parentOf(from), name), noReplace: true } }], words.rename.done).then(onDone);
  return (
    <FormDialog
      title={words.rename.title(old)}
      attempt={words.attempts.rename}
      confirm={words.rename.confirm}
      isBlocked={isBlocked}
      action={rename}
    >
      {field}
    </FormDialog>
  );
}

export function MoveDialog({ target, entries, onDone }: Props) {
  const [destination, setDestination] = useState(target.directory);
  const listing = useListing(target.cid, destination);
  const { entries: present, isWhole, error } = listing.state.value;
  const moved = listOutermost(entries).filter(({ path }) => parentOf(path) !== destination);
  const chosen = new Set(entries.map(({ path }) => path));
  const steps = moved.map(({ path, name }) => ({ move: { from: path, to: joinPath(destination, name), noReplace: true } }));
  return (
    <FormDialog
      title={words.move.title(entries.length)}
      attempt={words.attempts.move}
      confirm={words.move.confirm}
      isBlocked={moved.length === 0}
      action={() => apply(target, steps, words.move.done(moved.length)).then(onDone)}
    >
      <PathList paths={entries.map(({ path }) => path)} />
      <p role="status">{words.move.to(joinPath(target.folder, destination))}</p>
      <div class="destinations">
        <Button icon={CornerLeftUp} kind="quiet" isBlocked={!destination} onClick={() => setDestination(parentOf(destination))}>
          {words.move.up}
        </Button>
        {present
          .filter((entry) => isFolder(entry) && !chosen.has(entry.path))
          .map(({ path, name }) => (
            <Button key={path} icon={Folder} kind="quiet" onClick={() => setDestination(path)}>
              <UserText>{name}</UserText>
            </Button>
          ))}
        {!isWhole && !error && (present.length > 0 ? <Button onClick={listing.extend}>{words.move.more}</Button> : <Loading />)}
      </div>
      {error && <Failure attempt={text.attempts.load} error={error} onRetry={listing.extend} />}
    </FormDialog>
  );
}

export function RemoveDialog({ target, entries, onDone }: Props) {
  const steps = listOutermost(entries).map((entry) => ({ remove: { path: entry.path, recursive: isFolder(entry) } }));
  return (
    <FormDialog
      isDangerous
      title={words.remove.title(entries.length)}
      attempt={words.attempts.remove}
      confirm={words.remove.confirm}
      action={() => apply(target, steps, words.remove.done(entries.length)).then(onDone)}
    >
      <PathList paths={entries.map(({ path }) => path)} />
      <p>
        {entries.some(isFolder) && words.remove.directories} <EarlierVersions folder={target.folder} />
      </p>
    </FormDialog>
  );
}
