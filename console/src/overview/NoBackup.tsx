import { text } from '../text';
import { Copyable } from '../ui/Copyable';
import { GuideLink } from '../ui/GuideLink';
import { Notice } from '../ui/Status';

/** A backup is written on the machine that runs the command, so the console can only name that command. */
export const NoBackup = ({ hasPins }: { hasPins: boolean }) => (
  <Notice tone={hasPins ? 'warning' : 'neutral'}>
    <div class="field">
      <p>
        <b>{text.overview.noBackup}</b> {text.overview.backupMeaning} <GuideLink page="operate/backup" />
      </p>
      <Copyable name={text.command} value="ipfs-cluster-ctl backup create DIRECTORY" />
    </div>
  </Notice>
);
