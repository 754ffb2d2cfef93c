import type { Overview } from '../api/schema';
import { number } from '../format';
import { isCountOutdated } from '../state/cluster';
import { text } from '../text';
import { Status } from '../ui/Status';

export function HealthCounts({ cluster: { pins } }: { cluster: Overview }) {
  if (!pins) return null;
  const parts = [
    { tone: 'good', words: text.health.healthy, count: Number(pins.healthy) + Number(pins.misplaced) },
    { tone: 'warning', words: text.health.degraded, count: Number(pins.degraded) },
    { tone: 'bad', words: text.health.unavailable, count: Number(pins.unavailable) },
    { tone: 'busy', words: text.health.pending, count: Number(pins.pending) },
  ] as const;
  return (
    <div class={isCountOutdated.value ? 'health outdated' : 'health'}>
      <div class="shares">{parts.map(({ tone, count }) => count > 0 && <span key={tone} class={tone} style={{ flexGrow: count }} />)}</div>
      <dl>
        {parts.map(({ tone, words, count }) => (
          <div key={tone} class={count > 0 ? undefined : 'zero'}>
            <dt>
              <Status tone={tone}>{words.title}</Status>
            </dt>
            <dd>
              <b class="figure">{number(count)}</b> <small>{words.meaning}</small>
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}
