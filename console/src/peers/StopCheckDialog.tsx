import type { ComponentChildren } from 'preact';
import { hasStatus, isRefusal } from '../api/ApiError';
import { explain } from '../api/refusals';
import type { CheckStopResponse } from '../api/schema';
import { date } from '../format';
import { peerName } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { InfoDialog } from '../ui/Dialog';
import { Reasons } from '../ui/Failure';
import { Loaded } from '../ui/Loaded';
import { Notice, type Tone } from '../ui/Status';
import { PinLink } from '../ui/values';

const words = text.stopCheck;

const LastCopies = ({ check: { lastCopies, obstacles } }: { check: CheckStopResponse }) => (
  <>
    <p>{words.no(lastCopies)}</p>
    {obstacles.map(({ reason, peer, pins, maintenanceEndTime: end }) => (
      <p key={reason + peer?.id}>
        {pins !== lastCopies && words.share(pins)}
        {words.reasons[reason]?.(peerName(peer?.id, peer?.name), end ? date(end) : '')}
      </p>
    ))}
  </>
);

export function StopCheckDialog({ peer }: { peer: string }) {
  const check = useCall('CopyService/CheckStop', { peers: [peer] });
  const { data, error } = check;
  const isUnsafe = data?.ok === false && !error;
  const examples = useCall('CopyService/ListCopies', isUnsafe && { stoppingPeers: [peer], pageSize: 5 });
  const answer = (tone: Tone, content: ComponentChildren, reasons: string[] = []) => (
    <Notice tone={tone} role="alert" actions={tone !== 'good' && <Button onClick={check.reload}>{text.checkAgain}</Button>}>
      {content}
      <Reasons reasons={reasons} />
    </Notice>
  );

  function describe(result: CheckStopResponse) {
    if (result.ok) return answer('good', <p>{words.yes}</p>);
    const reasons = result.refusal && explain(result.refusal).reasons;
    return result.verifying === result.lastCopies
      ? answer('busy', <p>{words.verifying(result.verifying)}</p>, reasons)
      : answer('bad', <LastCopies check={result} />, reasons);
  }

  return (
    <InfoDialog title={words.title(peerName(peer))}>
      {isRefusal(error) && hasStatus(error, 400) ? (
        answer('bad', <p>{words.refused}</p>, error.reasons)
      ) : (
        // An earlier answer must not outlast a check that has failed.
        <Loaded query={{ ...check, data: error ? undefined : data }}>{describe}</Loaded>
      )}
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
