import { Upload } from 'lucide';
import { ChooseButton } from '../add/FileChooser';
import type { Entry } from '../add/files';
import { useDropTarget } from '../add/useFileDrop';
import type { Site } from '../api/schema';
import { text } from '../text';
import { queueDialog } from '../ui/Dialog';
import { Icon } from '../ui/Icon';
import { PublishDialog } from './PublishDialog';

/** While this is shown, files that are dropped anywhere on the page are meant for the site. */
export function PublishZone({ site }: { site: Site }) {
  function take(entries: Entry[]) {
    if (entries.length > 0) void queueDialog(<PublishDialog site={site} chosen={entries} />);
  }
  useDropTarget({ hint: text.sites.dropNow, take });
  return (
    <div class="empty drop-zone">
      <Icon shape={Upload} />
      <p>{text.sites.drop}</p>
      <ChooseButton isFolder onChoose={take} />
    </div>
  );
}
