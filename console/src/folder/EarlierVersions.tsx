import { useCall } from '../state/useCall';
import { text } from '../text';

/** Says how long the files that a change removes or replaces can be brought back, which depends on the limits of the folder. */
export function EarlierVersions({ folder }: { folder: string }) {
  const { data, error } = useCall('FolderService/ListFolderVersions', { folder, pageSize: 1 });
  if (error) return <>{text.failed(text.attempts.load, error.message)}</>;
  if (data?.folder && data.folder.keepDaily + data.folder.keepWeekly + data.folder.keepMonthly > 0)
    return <>{text.folder.earlierByCalendar}</>;
  return <>{data?.folder && text.folder.earlier(data.folder.keepVersions, data.folder.keepAge)}</>;
}
