import type { Overview } from '../api/schema';
import { number } from '../format';
import { isCountOutdated } from '../state/cluster';
import { text } from '../text';
import { Status } from '../ui/Status';

export function HealthCounts({ cluster: { pins } }: { cluster: Overview }) {
  if (!pins) return null;
  const lastCopies = Number(pins.lastCopyAtMinimum);
  const all = [
    { tone: 'good', words: text.health.healthy, count: Number(pins.healthy) + Number(pins.misplaced) - lastCopies },
    { tone: 'warning', words: text.health.lastCopy, count: lastCopies },
    { tone: 'warning', words: text.health.degraded, count: Number(pins.degraded) },
    { tone: 'bad', words: text.health.unavailable, count: Number(pins.unavailable) },
    { tone: 'warning', words: text.health.unfetched, count: Number(pins.unfetched) },
    { tone: 'busy', words: text.health.pending, count: Number(pins.pending) },
  ] as const;
  const parts = all.filter(({ words, count }) => count > 0 || (words !== text.health.lastCopy && words !== text.health.unfetched));
  return (
    <div class={isCountOutdated.value ? 'health outdated' : 'health'}>
      <div class="shares">
        {parts.map(({ tone, words, count }) => count > 0 && <span key={words.title} class={tone} style={{ flexGrow: count }} />)}
      </div>
      <dl>
        {parts.map(({ tone, words, count }) => (
          <div key={words.title} class={count > 0 ? undefined : 'zero'}>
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
