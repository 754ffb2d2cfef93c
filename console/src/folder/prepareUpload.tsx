import { arrange, type Entry, isHidden, MAX_FILES, topNames, totalBytes } from '../add/files';
import { joinPath } from '../content/entries';
import { getListing } from '../content/Listing';
import { text } from '../text';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox } from '../ui/fields';
import { useForm } from '../ui/useForm';
import { startWork } from '../work/work';
import { EarlierVersions } from './EarlierVersions';
import type { Target } from './manager';
import { PathList } from './PathList';
import { startUpload } from './upload';

const words = text.folder.upload;

function UploadDialog({ target, entries, taken }: { target: Target; entries: Entry[]; taken: string[] }) {
  const { values, bind } = useForm({ includesHidden: false });
  const hidden = entries.filter(isHidden).length;
  const sent = arrange(entries, values.includesHidden);
  return (
    <FormDialog
      title={words.title(joinPath(target.folder, target.directory))}
      attempt={text.folder.attempts.add}
      confirm={taken.length > 0 ? words.replace : words.confirm}
      action={async () => startUpload(target, sent)}
    >
      <p>{text.add.chosen(sent.filter(({ file }) => file).length, totalBytes(sent))}</p>
      {taken.length > 0 && (
        <>
          <p>
            {words.taken(taken.length)} <EarlierVersions folder={target.folder} />
          </p>
          <PathList paths={taken} />
        </>
      )}
      {hidden > 0 && <Checkbox label={text.add.hidden(hidden)} {...bind('includesHidden')} />}
    </FormDialog>
  );
}

/** Uploads files into a directory. It asks first if they would replace others, or if some are hidden. */
export function prepareUpload(target: Target, entries: Entry[]) {
  startWork({
    title: text.add.running,
    attempt: text.folder.attempts.add,
    async run({ signal }) {
      if (entries.length > MAX_FILES) return { tone: 'bad', content: words.tooMany(MAX_FILES) };
      const listing = getListing(target.cid, target.directory);
      if (!(await listing.extendTo(Number.POSITIVE_INFINITY, signal))) throw listing.state.peek().error;
      const present = new Set(listing.state.peek().entries.map(({ name }) => name));
      const taken = topNames(entries).filter((name) => present.has(name));
      if (taken.length > 0 || entries.some(isHidden)) openDialog(<UploadDialog target={target} entries={entries} taken={taken} />);
      else startUpload(target, arrange(entries, true));
      return undefined;
    },
  });
}
