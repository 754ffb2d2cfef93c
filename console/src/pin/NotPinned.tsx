import { PinOff } from 'lucide';
import { hasStatus } from '../api/ApiError';
import { links } from '../links';
import { PurgeButton } from '../removed/PurgeButton';
import { RestoreButton } from '../removed/RestoreButton';
import { isRoot } from '../removed/removals';
import { mayPin, secondsSince, seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Failure } from '../ui/Failure';
import { Loading } from '../ui/Loaded';
import { Empty } from '../ui/layout';

export function NotPinned({ cid }: { cid: string }) {
  const { data, error, reload } = useCall('RemovedPinService/GetRemovedPin', { cid }, 60_000);
  // A purge erases the record.
  const removal = hasStatus(error, 404) ? undefined : data;
  // A new pin replaces the record of the removed one, so it is offered only when it is known whether there is one.
  if (!removal && !error) return <Loading />;
  const actions = mayPin.value && (
    <>
      {removal && <RestoreButton kind="primary" items={[{ cid, name: removal.pin?.name }]} />}
      {(removal || hasStatus(error, 404)) && (
        <a class={removal ? 'button' : 'button primary'} href={links.add({ cid })}>
          {removal ? text.pin.pinAnew : text.pin.pinIt}
        </a>
      )}
      {removal && isRoot(removal) && <PurgeButton removals={[removal]} />}
    </>
  );
  return (
    <div class="card">
      <Empty icon={PinOff} actions={actions}>
        {seesCluster.value ? text.pin.notPinned : text.pin.notYours}{' '}
        {removal?.removeTime && text.pin.wasUnpinned(secondsSince(removal.removeTime), removal.remover)}{' '}
        {removal && mayPin.value && text.pin.restoreMeaning}
      </Empty>
      {error && !hasStatus(error, 404) && <Failure attempt={text.attempts.load} error={error} onRetry={reload} />}
    </div>
  );
}
