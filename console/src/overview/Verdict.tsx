import { Shield, ShieldAlert, ShieldCheck } from 'lucide';
import type { Overview } from '../api/schema';
import { connectionError } from '../state/cluster';
import { text } from '../text';
import { Icon } from '../ui/Icon';
import type { Tone } from '../ui/Status';
import { Time } from '../ui/values';

/** Claims no more than was counted. The count of a large pinset can be older than the problems. */
function judge({ pins, pinCount, follower, verdict }: Overview): [Tone, string] {
  const words = text.overview.verdicts;
  if (connectionError.value) return ['neutral', words.stale];
  if (!pins) return ['neutral', follower ? words.notCounted : words.counting];
  if (pins.unavailable !== '0') return ['bad', words.unavailable(pins.unavailable)];
  if (pins.degraded !== '0') return ['warning', words.degraded(pins.degraded)];
  if (verdict !== 'VERDICT_HEALTHY') return ['warning', words.attention];
  if (pins.pending !== '0') return ['busy', words.pending(pins.pending)];
  if (pins.healthy === '0' && pinCount !== '0') return ['neutral', words.counting];
  return ['good', pinCount === '0' ? words.ready : words.safe];
}

export function Verdict({ cluster }: { cluster: Overview }) {
  const [tone, headline] = judge(cluster);
  const detail =
    cluster.verdict === 'VERDICT_HEALTHY' ? text.overview.healthy(cluster.peers.length) : text.overview.problems(cluster.problems.length);
  return (
    <div class={`verdict ${tone}`}>
      <Icon shape={tone === 'good' ? ShieldCheck : tone === 'bad' || tone === 'warning' ? ShieldAlert : Shield} />
      <div>
        <h2>{headline}</h2>
        {!connectionError.value && <p class="muted">{detail}</p>}
        {cluster.peers.length === 1 && tone === 'good' && cluster.pinCount !== '0' && <small>{text.overview.onlyPeer}</small>}
      </div>
      {cluster.countTime && (
        <small>
          {text.overview.counted} <Time value={cluster.countTime} />
        </small>
      )}
    </div>
  );
}
