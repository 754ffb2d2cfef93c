import { clockWithSeconds, visible } from '../format';
import { text } from '../text';
import { InfoDialog } from '../ui/Dialog';
import { Paged } from '../ui/Pager';
import { Table } from '../ui/Table';
import type { ChartModel, Line } from './model';

const PAGE_SIZE = 12;

export function formatValue(chart: ChartModel, line: Line, index: number) {
  const value = line.values.at(index);
  return typeof value === 'number' ? chart.format(value) : '–';
}

export function ChartTable({ chart }: { chart: ChartModel }) {
  const lines = chart.lines
    .filter((line) => line.isNamed)
    .map((line) => ({ title: visible(line.name), kind: 'number' as const, cell: ([i]: [number, number]) => formatValue(chart, line, i) }));
  return (
    <InfoDialog title={chart.title}>
      <Paged size={PAGE_SIZE} items={[...chart.times.entries()].reverse()}>
        {(rows) => (
          <Table
            rows={rows}
            rowKey={String}
            columns={[{ title: text.columns.time, cell: ([, time]) => clockWithSeconds(time * 1000) }, ...lines]}
          />
        )}
      </Paged>
    </InfoDialog>
  );
}
