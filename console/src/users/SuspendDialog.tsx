import { useState } from 'preact/hooks';
import { hasCause } from '../api/ApiError';
import { call } from '../api/client';
import { peerName, settings } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { Notice } from '../ui/Status';
import { PinLink, Time } from '../ui/values';

/** Shows which pins of a user expire during a suspension, and then starts it. */
export function SuspendDialog({ name }: { name: string }) {
  const [force, setForce] = useState(false);
  const preview = useCall('UserService/SuspendUser', { name, force, validateOnly: true });
  return (
    <FormDialog
      isDangerous
      isBlocked={!preview.data}
      title={text.users.suspendTitle(name)}
      attempt={text.attempts.suspend}
      confirm={text.users.suspend}
      action={() => call('UserService/SuspendUser', { name, force })}
    >
      <p>{text.users.suspendMeaning}</p>
      {name === settings.value?.caller?.user && <Notice tone="warning">{text.users.suspendsSelf}</Notice>}
      <Loaded query={preview}>
        {({ expiringCount, expiringPins, unconfirmedPeers }) => (
          <>
            <p>{text.users.expiring(expiringCount, expiringPins.length)}</p>
            {expiringPins.length > 0 && (
              <ul class="examples">
                {expiringPins.map((pin) => (
                  <li key={pin.cid}>
                    <PinLink cid={pin.cid} name={pin.name} /> <Time value={pin.expireTime} />
                  </li>
                ))}
              </ul>
            )}
            {unconfirmedPeers.length > 0 && (
              <Notice tone="warning">{text.users.unconfirmed(unconfirmedPeers.map((id) => peerName(id)))}</Notice>
            )}
          </>
        )}
      </Loaded>
      {(force || hasCause(preview.error, 'PEERS_MAY_STAY_OPEN')) && <Checkbox label={text.users.force} value={force} onChange={setForce} />}
    </FormDialog>
  );
}
