import type { GetSeriesResponse } from '../api/schema';
import { bytes, compact, number } from '../format';
import { fullness } from '../peers/peerState';
import { findPeer, peerColor, peerName } from '../state/cluster';
import { text } from '../text';

const MAX_NAMED_PEERS = 5;

export interface Line {
  name: string;
  /** The name of a CSS variable. */
  color: string;
  isNamed: boolean;
  values: (number | null)[];
}

export interface ChartModel {
  title: string;
  /** In seconds. */
  times: number[];
  lines: Line[];
  format: (value: number) => string;
  formatTick: (value: number) => string;
}

const withGaps = (values: number[] = []) => values.map((value) => (value < 0 ? null : value));

export function toCharts({ series, startTime = '', interval = '' }: GetSeriesResponse): ChartModel[] {
  const times = series[0]?.values.map((_, i) => Date.parse(startTime) / 1000 + i * Number.parseFloat(interval)) ?? [];
  const line = (key: keyof typeof text.charts.lines, color: string): Line => ({
    name: text.charts.lines[key],
    color,
    isNamed: true,
    values: withGaps(series.find(({ name }) => name === key)?.values),
  });
  const free = series
    .filter(({ name }) => name === 'free_bytes')
    .flatMap(({ peer, values }) => (peer ? [{ ...peer, values }] : []))
    .sort((a, b) => fullness(findPeer(b.id)) - fullness(findPeer(a.id)))
    .map(({ id, name, values }, i) => ({
      name: peerName(id, name),
      color: i < MAX_NAMED_PEERS ? peerColor(id) : '--outline',
      isNamed: i < MAX_NAMED_PEERS,
      values: withGaps(values),
    }));
  const counts = { times, format: number, formatTick: compact };
  return [
    { ...counts, title: text.pins.title, lines: [line('pins', '--accent')] },
    { ...counts, title: text.charts.queue, lines: [line('waiting', '--accent'), line('pinning', '--warning')] },
    { ...counts, title: text.columns.failed, lines: [line('failed', '--bad')] },
    { times, format: bytes, formatTick: bytes, title: text.charts.free, lines: free },
  ];
}

export function summarize({ times, lines, format }: ChartModel) {
  const sums = times.flatMap((_, i) => {
    const known = lines.flatMap(({ values }) => values[i] ?? []);
    return known.length > 0 ? known.reduce((sum, value) => sum + value) : [];
  });
  if (times.length < 2) return text.charts.collecting;
  if (sums.length === 0) return text.charts.nothing;
  const [low, high] = [format(Math.min(...sums)), format(Math.max(...sums))];
  const [first = 0, last = 0] = [sums[0], sums.at(-1)];
  const summary =
    low === high
      ? text.charts.steady(low)
      : format(first) === format(last)
        ? text.charts.varied(format(last), low, high)
        : text.charts.trend(format(last), last > first, format(first));
  return lines.length > 1 ? text.charts.inAll(summary) : summary;
}
