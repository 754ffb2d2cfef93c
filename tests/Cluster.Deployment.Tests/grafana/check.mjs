// Prints what is wrong with a dashboard by Grafana's own types; unknown fields are, too.
//   node check.mjs DASHBOARD.json
import {spawnSync} from 'node:child_process';
import fs from 'node:fs';
import {fileURLToPath} from 'node:url';

const {panels, ...dashboard} = JSON.parse(fs.readFileSync(process.argv[2], 'utf8'));
const types = './@grafana/schema/dist/types';

// Panels differ by their options. The types have all of those with their defaults, which a file may leave out.
const source = `
import type {Dashboard, FieldConfig, FieldConfigSource, Panel, RowPanel} from '${types}/raw/dashboard/x/types.gen';
import type {DataQuery} from '${types}/common/common.gen';
import type * as Stat from '${types}/raw/composable/stat/panelcfg/x/types.gen';
import type * as TimeSeries from '${types}/raw/composable/timeseries/panelcfg/x/types.gen';
type Some<T> = T extends object ? {[K in keyof T]?: Some<T[K]>} : T;
type Query = DataQuery & {expr: string; legendFormat?: string};
type PanelOf<Options, Custom> = Omit<Panel, 'type' | 'options' | 'fieldConfig' | 'targets'> & {
  options?: Some<Options>;
  fieldConfig: Omit<FieldConfigSource, 'defaults'> & {defaults: Omit<FieldConfig, 'custom'> & {custom?: Some<Custom>}};
  targets: Query[];
};
type AnyPanel =
  | (Omit<RowPanel, 'type'> & {type: 'row'})
  | (PanelOf<Stat.Options, never> & {type: 'stat'})
  | (PanelOf<TimeSeries.Options, TimeSeries.FieldConfig> & {type: 'timeseries'});
export const dashboard: Dashboard = ${JSON.stringify(dashboard, null, 1)};
export const panels: AnyPanel[] = ${JSON.stringify(panels, null, 1)};
`;

const file = fileURLToPath(new URL('node_modules/.dashboard.ts', import.meta.url));
fs.writeFileSync(file, source);
const compiler = fileURLToPath(new URL('node_modules/.bin/tsc', import.meta.url));
const options = ['--ignoreConfig', '--strict', '--noEmit', '--skipLibCheck', '--module', 'esnext', '--moduleResolution', 'bundler'];
process.exitCode = spawnSync(compiler, [...options, file], {stdio: 'inherit'}).status ?? 1;

if (panels.length === 0 || new Set(panels.map(panel => panel.id)).size !== panels.length) {
  console.log('panels need ids of their own');
  process.exitCode = 1;
}
