import { date } from '../format';
import { peerName } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { InfoDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';
import { Notice } from '../ui/Status';
import { PinLink } from '../ui/values';

export function StopCheckDialog({ peer }: { peer: string }) {
  const check = useCall('CopyService/CheckStop', { peers: [peer] });
  const isUnsafe = check.data?.ok === false;
  const examples = useCall('CopyService/ListCopies', isUnsafe && { stoppingPeers: [peer], pageSize: 5 });
  return (
    <InfoDialog title={text.stopCheck.title(peerName(peer))}>
      <Loaded query={check}>
        {({ ok, lastCopies, verifying, obstacles }) =>
          !ok && verifying === lastCopies ? (
            <Notice tone="busy" role="alert" actions={<Button onClick={check.reload}>{text.stopCheck.again}</Button>}>
              {text.stopCheck.verifying(verifying)}
            </Notice>
          ) : (
            <Notice tone={ok ? 'good' : 'bad'} role="alert">
              <p>{ok ? text.stopCheck.yes : text.stopCheck.no(lastCopies)}</p>
              {obstacles.slice(0, 5).map(({ reason, peer: other, pins, maintenanceEndTime: end }) => (
                <p key={reason + other?.id}>
                  {pins !== lastCopies && text.stopCheck.share(pins)}
                  {text.stopCheck.reasons[reason]?.(peerName(other?.id, other?.name), end ? date(end) : '')}
                </p>
              ))}
            </Notice>
          )
        }
      </Loaded>
      {isUnsafe && (
        <Loaded query={examples}>
          {({ pins }) => (
            <ul class="examples">
              {pins.map((pin) => (
                <li key={pin.cid}>
                  <PinLink {...pin} />
                </li>
              ))}
            </ul>
          )}
        </Loaded>
      )}
    </InfoDialog>
  );
}
