import { PinOff } from 'lucide';
import { hasStatus } from '../api/ApiError';
import { links } from '../links';
import { RestoreButton } from '../removed/RestoreButton';
import { mayPin, secondsSince, seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Failure } from '../ui/Failure';
import { Empty } from '../ui/layout';

export function NotPinned({ cid }: { cid: string }) {
  const { data: removal, error, reload } = useCall('RemovedPinService/GetRemovedPin', seesCluster.value && { cid });
  const actions = (
    <>
      {mayPin.value && (
        <a class="button primary" href={links.add({ cid })}>
          {text.pin.pinIt}
        </a>
      )}
      {removal && <RestoreButton cid={cid} />}
    </>
  );
  return (
    <div class="card">
      <Empty icon={PinOff} actions={actions}>
        {seesCluster.value ? text.pin.notPinned : text.pin.notYours}{' '}
        {removal?.removeTime && text.pin.wasUnpinned(secondsSince(removal.removeTime), removal.remover)}
      </Empty>
      {error && !hasStatus(error, 404) && <Failure attempt={text.attempts.load} error={error} onRetry={reload} />}
    </div>
  );
}
