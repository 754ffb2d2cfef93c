import { FolderPlus, X } from 'lucide';
import { ChooseButton } from '../add/FileChooser';
import type { Entry } from '../add/files';
import { useDropTarget } from '../add/useFileDrop';
import type { Pin } from '../api/schema';
import type { Listed } from '../content/entries';
import { text } from '../text';
import { Button } from '../ui/Button';
import { InfoDialog, openDialog } from '../ui/Dialog';
import { MoveDialog, NewDirectoryDialog, RemoveDialog, RenameDialog } from './EntryDialogs';
import { findObstacle, type Manager } from './manager';
import { prepareUpload } from './prepareUpload';

const words = text.folder;

const upload = (manager: Manager) => (entries: Entry[]) => entries.length > 0 && manager((target) => prepareUpload(target, entries));

/** Takes the files that are dropped on the page of a folder. If it cannot be changed, they do not silently become pins of their own. */
export function FolderDrop({ pin, title, manager }: { pin: Pin; title: string; manager?: Manager }) {
  const refuse = () =>
    openDialog(
      <InfoDialog title={words.attempts.add}>
        <p>{findObstacle(pin)}</p>
      </InfoDialog>,
    );
  useDropTarget(manager ? { hint: words.dropHint(title), take: upload(manager) } : { hint: words.noDrop, take: refuse });
  return null;
}

export const FolderButtons = ({ manager }: { manager: Manager }) => (
  <div class="row">
    <ChooseButton label={words.addFiles} onChoose={upload(manager)} />
    <ChooseButton isFolder label={words.addFolder} onChoose={upload(manager)} />
    <Button icon={FolderPlus} onClick={() => manager((target) => openDialog(<NewDirectoryDialog target={target} />))}>
      {words.create.title}
    </Button>
  </div>
);

export function EntrySelectionBar({ manager, entries, onDone }: { manager: Manager; entries: Listed[]; onDone: () => void }) {
  const offer = (label: string, Question: typeof MoveDialog) => (
    <Button onClick={() => manager((target) => openDialog(<Question target={target} entries={entries} onDone={onDone} />))}>{label}</Button>
  );
  return (
    <section class="selection row" aria-label={text.pins.selection}>
      <b>{text.pins.selected(entries.length, false)}</b>
      {entries.length === 1 && offer(words.rename.confirm, RenameDialog)}
      {offer(words.move.open, MoveDialog)}
      {offer(words.remove.confirm, RemoveDialog)}
      <Button kind="quiet" icon={X} label={text.pins.clearSelection} onClick={onDone} />
    </section>
  );
}
