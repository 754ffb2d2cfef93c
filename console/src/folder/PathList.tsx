import { text } from '../text';
import { UserText } from '../ui/UserText';

/** Names the first paths. An empty one stands for the whole folder. */
export const PathList = ({ paths, max = 5 }: { paths: string[]; max?: number }) => (
  <ul class="findings">
    {paths.slice(0, max).map((path) => (
      <li key={path}>{path ? <UserText>{path}</UserText> : text.folder.versions.everything}</li>
    ))}
    {paths.length > max && <li>{text.add.more(paths.length - max)}</li>}
  </ul>
);
