import { arrange, type Entry, isHidden, MAX_FILES, totalBytes } from '../add/files';
import { joinPath } from '../content/entries';
import { text } from '../text';
import { queueDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox } from '../ui/fields';
import { Notice } from '../ui/Status';
import { useForm } from '../ui/useForm';
import { startWork } from '../work/work';
import { EarlierVersions } from './EarlierVersions';
import type { Target } from './manager';
import { type Clashes, findClashes, isCovered } from './newest';
import { PathList } from './PathList';
import { startUpload } from './upload';

const words = text.folder.upload;

function UploadDialog({ target, entries, clashes: { replaced, blocked } }: { target: Target; entries: Entry[]; clashes: Clashes }) {
  const { values, bind } = useForm({ includesHidden: false });
  const hidden = entries.filter(isHidden).length;
  const sent = arrange(entries, values.includesHidden).filter(({ path }) => !isCovered(blocked, path));
  const taken = sent.map(({ path }) => path).filter((path) => replaced.has(path));
  return (
    <FormDialog
      title={words.title(joinPath(target.folder, target.directory))}
      attempt={text.folder.attempts.add}
      confirm={taken.length > 0 ? words.replace : words.confirm}
      isBlocked={sent.length === 0}
      action={async () => startUpload(target, sent, replaced)}
    >
      {sent.length > 0 && <p>{text.add.chosen(sent.filter(({ file }) => file).length, totalBytes(sent))}</p>}
      {taken.length > 0 && (
        <>
          <p>
            {words.taken(taken.length)} <EarlierVersions folder={target.folder} />
          </p>
          <PathList paths={taken} />
        </>
      )}
      {blocked.size > 0 && (
        <Notice tone="warning">
          <p>{words.blocked}</p>
          <PathList paths={[...blocked]} />
        </Notice>
      )}
      {hidden > 0 && <Checkbox label={text.add.hidden(hidden)} {...bind('includesHidden')} />}
    </FormDialog>
  );
}

/** Uploads files into a directory. It asks first if they meet other entries, or if some are hidden. */
export function prepareUpload(target: Target, entries: Entry[]) {
  startWork({
    title: text.add.running,
    attempt: text.folder.attempts.add,
    async run({ signal }) {
      if (entries.length > MAX_FILES) return { tone: 'bad', content: words.tooMany(MAX_FILES) };
      const clashes = await findClashes(target, entries, signal);
      if (clashes.replaced.size + clashes.blocked.size > 0 || entries.some(isHidden))
        await queueDialog(<UploadDialog target={target} entries={entries} clashes={clashes} />, signal);
      else startUpload(target, arrange(entries, true), clashes.replaced);
      return undefined;
    },
  });
}
