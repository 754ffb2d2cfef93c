import { CornerLeftUp, Folder } from 'lucide';
import { isFolder, joinPath, type Listed, parentOf } from '../content/entries';
import { useListing } from '../content/Listing';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { FormDialog } from '../ui/FormDialog';
import { TextField } from '../ui/fields';
import { Loading } from '../ui/Loaded';
import { UserText } from '../ui/UserText';
import { useForm } from '../ui/useForm';
import { EarlierVersions } from './EarlierVersions';
import { requireDirectory, type Target } from './manager';
import { isCovered } from './newest';
import { PathList } from './PathList';
import { useSeenFolder } from './useSeenFolder';

const words = text.folder;

interface Props {
  target: Target;
  entries: Listed[];
  onDone: () => void;
}

/** A search can list a directory together with entries in it, which go where the directory goes. */
function listOutermost(entries: Listed[]) {
  const paths = new Set(entries.map(({ path }) => path));
  return entries.filter(({ path }) => !isCovered(paths, parentOf(path)));
}

/** Returns the step that moves an entry. A directory may have got other files meanwhile, because a move loses none. */
const toMove = (entry: Listed, directory: string, name: string) => ({
  move: { from: entry.path, to: joinPath(directory, name), noReplace: true },
  conditions: [
    ...(isFolder(entry) ? requireDirectory(entry.path) : [{ path: entry.path, cid: entry.cid }]),
    ...requireDirectory(directory),
  ],
});

function useName(initial: string) {
  const { values, bind, isChanged } = useForm({ name: initial });
  const name = values.name.trim();
  const error = name.includes('/') || /^\.\.?$/.test(name) ? words.badName : undefined;
  const field = <TextField required label={text.columns.name} hint={error} error={error} {...bind('name')} />;
  return { name, field, isBlocked: !name || !isChanged('name') || name === initial || error !== undefined };
}

export function NewDirectoryDialog({ target }: { target: Target }) {
  const { name, field, isBlocked } = useName('');
  const { directory, notice, apply } = useSeenFolder(target);
  const step = { makeDirectory: { path: joinPath(directory, name) }, conditions: requireDirectory(directory) };
  const create = () =>
    apply([step], words.create.done, (hasChanged) => {
      if (!hasChanged) throw new Error(words.create.exists(name));
    });
  return (
    <FormDialog
      title={words.create.title}
      attempt={words.attempts.create}
      confirm={words.create.confirm}
      isBlocked={isBlocked}
      action={create}
    >
      {notice}
      {notice && <p>{words.move.to(joinPath(target.folder, directory))}</p>}
      {field}
    </FormDialog>
  );
}

export function RenameDialog({ target, entries: chosen, onDone }: Props) {
  const { entries, notice, apply } = useSeenFolder(target, chosen);
  const old = chosen[0]?.name ?? '';
  const { name, field, isBlocked } = useName(old);
  const steps = entries.map((entry) => toMove(entry, parentOf(entry.path), name));
  return (
    <FormDialog
      title={words.rename.title(old)}
      attempt={words.attempts.rename}
      confirm={words.rename.confirm}
      isBlocked={isBlocked || entries.length === 0}
      action={() => apply(steps, words.rename.done, onDone)}
    >
      {notice}
      {field}
    </FormDialog>
  );
}

export function MoveDialog({ target, entries: selected, onDone }: Props) {
  const { cid, entries, directory: destination, setDirectory: setDestination, notice, apply } = useSeenFolder(target, selected);
  const listing = useListing(cid, destination);
  const { entries: present, isWhole, error } = listing.state.value;
  const moved = listOutermost(entries).filter(({ path }) => parentOf(path) !== destination);
  const chosen = new Set(entries.map(({ path }) => path));
  const steps = moved.map((entry) => toMove(entry, destination, entry.name));
  return (
    <FormDialog
      title={words.move.title(entries.length)}
      attempt={words.attempts.move}
      confirm={words.move.confirm}
      isBlocked={moved.length === 0}
      action={() => apply(steps, words.move.done(moved.length), onDone)}
    >
      {notice}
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

export function RemoveDialog({ target, entries: chosen, onDone }: Props) {
  const { entries, notice, apply } = useSeenFolder(target, chosen);
  const steps = listOutermost(entries).map((entry) => ({
    remove: { path: entry.path, recursive: isFolder(entry) },
    conditions: [{ path: entry.path, cid: entry.cid }],
  }));
  return (
    <FormDialog
      isDangerous
      title={words.remove.title(entries.length)}
      attempt={words.attempts.remove}
      confirm={words.remove.confirm}
      isBlocked={entries.length === 0}
      action={() => apply(steps, words.remove.done(entries.length), onDone)}
    >
      {notice}
      <PathList paths={entries.map(({ path }) => path)} />
      <p>
        {entries.some(isFolder) && words.remove.directories} <EarlierVersions folder={target.folder} />
      </p>
    </FormDialog>
  );
}
