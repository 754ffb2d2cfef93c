import { render } from 'preact';
import { App } from './shell/App';
import { watchChanges } from './state/changes';
import { watchOverview } from './state/cluster';
import './styles/index.css';

watchOverview();
watchChanges();
render(<App />, document.getElementById('app') ?? document.body);
