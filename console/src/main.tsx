import { render } from 'preact';
import { App } from './shell/App';
import { watchChanges } from './state/changes';
import { watchOverview } from './state/cluster';
import { watchUnfinished } from './work/unfinished';
import './styles/index.css';

watchOverview();
watchChanges();
watchUnfinished();
render(<App />, document.getElementById('app') ?? document.body);
