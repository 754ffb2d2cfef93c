import { peerName, settings } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Status } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { type Draft, toPlanRequest } from './draft';
import { describeShortage } from './transfer';

/** Says where a pin with these options would go, or why it would be rejected. */
export function Plan({ draft, uploadSize }: { draft: Draft; uploadSize?: number }) {
  const placement = { ...toPlanRequest(draft), uploadBytes: uploadSize?.toString() };
  const hasRule = [placement.only, placement.onePer].some((part) => part && part !== 'none');
  const lacksCopies = hasRule && (placement.minCopies || settings.value?.minCopies) === -1;
  const isComplete = placement.minCopies <= placement.maxCopies && !lacksCopies;
  const { data, error } = useCall('OverviewService/PlanPin', isComplete && placement, 10_000);
  if (lacksCopies) return <Status tone="bad">{text.add.ruleNeedsCopies}</Status>;
  if (error)
    return (
      <Status tone="bad">
        <UserText>{error.message}</UserText>
      </Status>
    );
  if (!data) return null;
  if (!data.possible)
    return (
      <Status tone="bad">
        <UserText>{describeShortage(data, hasRule)}</UserText>
      </Status>
    );
  if (data.onlyIfRepeated) return <Status tone="warning">{text.add.onlyIfRepeated}</Status>;
  return (
    <small>
      {text.add.goesTo(
        data.available,
        data.peers
          .map(({ id, name }) => peerName(id, name))
          .sort()
          .slice(0, 5),
      )}
    </small>
  );
}
