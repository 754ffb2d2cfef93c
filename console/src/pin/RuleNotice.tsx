import type { Pin } from '../api/schema';
import { seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Notice } from '../ui/Status';
import { UserText } from '../ui/UserText';

/** Warns if the pin has a placement rule that is not met. */
export function RuleNotice({ pin: { cid, metadata } }: { pin: Pin }) {
  const hasRule = 'placement-only' in metadata || 'placement-one-per' in metadata;
  const { data } = useCall('CopyService/GetCopies', hasRule && seesCluster.value && { cid }, 10_000);
  if (!hasRule || !data?.ruleProblems.length) return null;
  return (
    <Notice tone="warning">
      <UserText>{[text.problems.rule(data.rule), ...data.ruleProblems].join(' ')}</UserText>
    </Notice>
  );
}
