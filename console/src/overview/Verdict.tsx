import { Shield, ShieldAlert, ShieldCheck } from 'lucide';
import type { Overview } from '../api/schema';
import { links } from '../links';
import { AddMachineButton } from '../peers/AddMachineButton';
import { MAX_ROWS } from '../pins/PinWindow';
import { connectionError, isCountOutdated, refusesChanges, secondsSince } from '../state/cluster';
import { text } from '../text';
import { Icon } from '../ui/Icon';
import { Status, type Tone } from '../ui/Status';
import { SingleCopies } from './SingleCopies';

const words = text.overview;

/** Returns the tone, the headline and perhaps advice. It claims no more than was counted. */
function judge(cluster: Overview): [Tone, string, string?] {
  const { pins, pinCount, follower, verdict, peers } = cluster;
  const headlines = words.verdicts;
  if (connectionError.value) return ['neutral', headlines.stale];
  if (refusesChanges(cluster)) return ['bad', headlines.refused, words.refused];
  if (!pins) return ['neutral', follower ? headlines.notCounted : headlines.counting];
  const needsAttention = verdict === 'VERDICT_WARNING' || verdict === 'VERDICT_CRITICAL';
  if (isCountOutdated.value)
    return needsAttention ? ['warning', headlines.attention, words.recounting] : ['neutral', headlines.counting, words.recounting];
  if (pins.unavailable !== '0') return ['bad', headlines.unavailable(pins.unavailable)];
  if (pins.degraded !== '0') return ['warning', headlines.degraded(pins.degraded)];
  if (pins.lastCopy !== '0') return ['warning', headlines.lastCopy(pins.lastCopy), words.lastCopy];
  if (needsAttention) return ['warning', headlines.attention];
  if (pinCount === '0') return ['good', headlines.ready];
  if (pins.pending !== '0') return ['busy', headlines.pending(pins.pending)];
  if (verdict !== 'VERDICT_HEALTHY' || (pins.healthy === '0' && pins.misplaced === '0')) return ['neutral', headlines.counting];
  if (peers.length === 1) return ['warning', headlines.onlyPeer, words.onlyPeer];
  return pins.singleCopy !== '0'
    ? ['warning', headlines.singleCopies(pins.singleCopy), words.singleCopies]
    : ['good', headlines.replicated];
}

function CountAge({ time }: { time: string }) {
  const age = secondsSince(time);
  return isCountOutdated.value ? <Status tone="warning">{words.outdated(age)}</Status> : <small>{words.counted(age)}</small>;
}

export function Verdict({ cluster }: { cluster: Overview }) {
  const [tone, headline, advice] = judge(cluster);
  const summary = cluster.verdict === 'VERDICT_HEALTHY' ? words.healthy(cluster.peers.length) : words.problems(cluster.problems.length);
  return (
    <>
      <div class={`verdict ${tone}`}>
        <Icon shape={tone === 'good' ? ShieldCheck : tone === 'bad' || tone === 'warning' ? ShieldAlert : Shield} />
        <div>
          <h2>{headline}</h2>
          {!connectionError.value && <p class="muted">{advice ?? summary}</p>}
        </div>
        {cluster.countTime && <CountAge time={cluster.countTime} />}
        {advice === words.singleCopies && Number(cluster.pinCount) <= MAX_ROWS && (
          <a class="button" href={links.pins({ order: 'copies', sites: 'show' })}>
            {text.problems.showPins}
          </a>
        )}
        {cluster.peers.length === 1 && <AddMachineButton />}
      </div>
      {advice === words.singleCopies && <SingleCopies key={cluster.pins?.singleCopy} />}
    </>
  );
}
