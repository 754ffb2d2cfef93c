import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { clock } from '../format';
import type { ChartModel } from './model';

const MIN_SPAN = 300;
const WHOLE_STEPS = Array.from({ length: 19 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat();

/** Draws a chart, and returns the function that removes it. No other file knows uPlot. */
export function draw(element: HTMLElement, chart: ChartModel, onCursor: (index?: number) => void) {
  const style = getComputedStyle(element);
  const color = (name: string) => style.getPropertyValue(name);
  const size = () => ({ width: element.clientWidth, height: element.clientHeight });
  const axis = { stroke: color('--muted'), font: `11px ${style.fontFamily}`, ticks: { show: false } };
  const end = chart.times.at(-1) ?? Date.now() / 1000;
  const options: uPlot.Options = {
    ...size(),
    padding: [8, 14, 0, 0],
    legend: { show: false },
    cursor: { y: false, sync: { key: 'time' }, drag: { x: false } },
    scales: {
      x: { range: () => [Math.min(chart.times[0] ?? end, end - MIN_SPAN), end] },
      y: { range: (_, __, max) => [0, Math.max(max * 1.1, 2)] },
    },
    axes: [
      {
        ...axis,
        size: 22,
        space: 56,
        incrs: [1, 2, 5, 10, 20, 30, 60, 120, 240, 480, 720].map((minutes) => minutes * 60),
        grid: { show: false },
        values: (_, ticks) => ticks.map((tick) => clock(tick * 1000)),
      },
      {
        ...axis,
        size: 48,
        space: 22,
        incrs: WHOLE_STEPS,
        grid: { stroke: color('--line'), width: 1 },
        values: (_, ticks) => ticks.map(chart.formatTick),
      },
    ],
    series: [
      {},
      ...chart.lines.map((line) => ({
        stroke: color(line.color),
        fill: chart.lines.length === 1 ? `${color(line.color)}1a` : undefined,
        width: 1.75,
        points: { show: chart.times.length < 3 },
      })),
    ],
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)] },
  };
  const plot = new uPlot(options, [chart.times, ...chart.lines.map((line) => line.values)], element);
  const observer = new ResizeObserver(() => plot.setSize(size()));
  observer.observe(element);
  return () => {
    observer.disconnect();
    plot.destroy();
  };
}
