import { clock } from '../format';
import { secondsSince } from '../state/cluster';
import { useCall } from '../state/useCall';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Segments } from '../ui/fields';
import { Loaded } from '../ui/Loaded';
import { Card } from '../ui/layout';
import { Chart } from './Chart';
import { toCharts } from './model';

/** The four charts of the cluster, or of one peer. */
export function Charts({ peer }: { peer?: string }) {
  const [query, setQuery] = useUrlQuery();
  const hours = Object.keys(text.charts.spans).find((span) => span === query.hours) ?? '1';
  const series = useCall('OverviewService/GetSeries', { hours: Number(hours), peer }, 15_000);
  const start = series.data?.startTime;
  const actions = (
    <>
      {start && secondsSince(start) < Number(hours) * 3600 - 90 && <small>{text.charts.since(clock(start))}</small>}
      <Segments label={text.charts.span} options={text.charts.spans} value={hours} onChange={(span) => setQuery({ hours: span })} />
    </>
  );
  return (
    <Card title={text.charts.title} actions={actions}>
      <Loaded query={series}>
        {(data) => (
          <div class="charts">
            {toCharts(data).map((chart) => (
              <Chart key={chart.title} chart={chart} />
            ))}
          </div>
        )}
      </Loaded>
    </Card>
  );
}
