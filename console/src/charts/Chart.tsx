import { Table2 } from 'lucide';
import { useEffect, useRef, useState } from 'preact/hooks';
import { toError } from '../api/ApiError';
import { clockWithSeconds } from '../format';
import { isDark } from '../state/preferences';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Failure } from '../ui/Failure';
import { UserText } from '../ui/UserText';
import { Swatch } from '../ui/values';
import { ChartTable, formatValue } from './ChartTable';
import { type ChartModel, summarize } from './model';

export function Chart({ chart }: { chart: ChartModel }) {
  const element = useRef<HTMLDivElement>(null);
  const [library, setLibrary] = useState<typeof import('./plot') | Error>();
  const [cursor, setCursor] = useState<number>();
  useEffect(() => {
    import('./plot').then(setLibrary, (error) => setLibrary(toError(error)));
  }, []);
  useEffect(() => {
    if (library && 'draw' in library && element.current) return library.draw(element.current, chart, setCursor);
  }, [library, isDark.value, chart.times.at(-1), chart.lines.map(({ color }) => color).join()]);

  // After an upgrade the peer no longer has the script that this page asks for.
  if (library instanceof Error) return <Failure attempt={text.attempts.load} error={library} onRetry={() => location.reload()} />;
  return (
    <div class="chart">
      <div class="row apart">
        <h3>{chart.title}</h3>
        <Button kind="quiet" icon={Table2} label={text.charts.asTable} onClick={() => openDialog(<ChartTable chart={chart} />)} />
      </div>
      <small>{cursor === undefined ? summarize(chart) : clockWithSeconds((chart.times[cursor] ?? 0) * 1000)}</small>
      <div ref={element} class="plot" aria-hidden="true" />
      <ul class="legend">
        {chart.lines
          .filter((line) => line.isNamed)
          .map((line, i) => (
            <li key={i}>
              <Swatch color={line.color} />
              <UserText>{line.name}</UserText> <b>{formatValue(chart, line, cursor ?? -1)}</b>
            </li>
          ))}
      </ul>
    </div>
  );
}
