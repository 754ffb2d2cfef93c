import { notify } from '../ui/Toast';
import { UserText } from '../ui/UserText';

/** The lines with which the cluster's check describes the files of a version. */
export const Findings = ({ lines }: { lines: string[] }) => (
  <ul class="findings">
    {[...new Set(lines)].map((line) => (
      <li key={line}>
        <UserText>{line}</UserText>
      </li>
    ))}
  </ul>
);

/** Shows the warnings of a response, which no later request returns. */
export function notifyWarnings(warnings: string[]) {
  if (warnings.length > 0) notify(<UserText>{warnings.join('; ')}</UserText>);
}
