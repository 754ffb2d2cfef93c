import { text } from '../text';
import { CopyButton } from './CopyButton';
import { UserText } from './UserText';

export const Copyable = ({ value, name }: { value: string; name: string }) => (
  <div class="copyable">
    <code>
      <UserText>{value}</UserText>
    </code>
    <CopyButton value={() => value} label={text.copy(name)} />
  </div>
);
