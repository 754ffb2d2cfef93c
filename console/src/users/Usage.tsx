import { bytes, type Count, number, share } from '../format';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Bar, fillTone } from '../ui/Bar';
import { Loaded } from '../ui/Loaded';
import { Fact } from '../ui/layout';

export function Quota({ used, max = 0, format }: { used: Count; max?: Count; format: (value: Count) => string }) {
  const hasLimit = Number(max) > 0;
  return (
    <div class="quota">
      <b>{format(used)}</b> <small>{hasLimit ? text.users.ofLimit(format(max)) : text.users.noLimit}</small>
      {hasLimit && <Bar fraction={share(used, max)} tone={fillTone(share(used, max))} />}
    </div>
  );
}

export function OwnUsage() {
  const caller = useCall('UserService/GetCaller', {}, 10_000);
  return (
    <Loaded query={caller}>
      {({ user }) =>
        user && (
          <dl class="card figures">
            <Fact title={text.users.ownPins}>
              <Quota used={user.usedPins} max={user.limits?.maxPins} format={number} />
            </Fact>
            <Fact title={text.users.ownStorage}>
              <Quota used={user.usedBytes} max={user.limits?.maxBytes} format={bytes} />
            </Fact>
          </dl>
        )
      }
    </Loaded>
  );
}
