import { X } from 'lucide';
import { shortId } from '../format';
import { role, seesCluster } from '../state/cluster';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Select, TextField } from '../ui/fields';
import { Page } from '../ui/layout';
import { UserText } from '../ui/UserText';
import { EventList } from './EventList';

const OUTAGES = ['peer.away', 'peer.back', 'peer.replaced', 'peer.restarted'];
const TYPES = new Map([
  ['pinned', ['pin.added', 'request.added']],
  ['unpinned', ['pin.removed', 'request.removed']],
  ['faults', ['pin.failed', 'pin.degraded', 'pin.healed', 'request.failed', 'site.failed', ...OUTAGES]],
  ['published', ['site.published']],
  ['peers', ['peer', 'job']],
]);

export function ActivityPage() {
  const [{ show = '', cid, author, name = '' }, setQuery] = useUrlQuery();
  const isAdmin = role.value === 'admin';
  const groups = isAdmin ? new Map([...TYPES, ['audit', ['audit']]]) : TYPES;
  // An outage degrades many pins at once, whose events would bury it.
  const group = !cid && (!show || (show === 'faults' && !name));
  // That each pin has reached its copies would fill half of the list, so only the history of one pin says it.
  const filter = { cid, author, name, types: groups.get(show) ?? (cid ? [] : [...groups.values()].flat()), group };
  const kinds = {
    ...text.activity.kinds,
    ...(seesCluster.value && { peers: text.activity.peersAndJobs }),
    ...(isAdmin && { audit: text.activity.administration }),
  };
  return (
    <Page title={text.activity.title}>
      <div class="card">
        <div class="toolbar row">
          <Select hidesLabel label={text.activity.show} options={kinds} value={show} onChange={(kind) => setQuery({ show: kind })} />
          <TextField
            hidesLabel
            label={text.activity.search}
            placeholder={text.activity.search}
            value={name}
            onChange={(typed) => setQuery({ name: typed }, true)}
          />
          {cid && (
            <Button icon={X} onClick={() => setQuery({ cid: '' })}>
              <UserText>{shortId(cid)}</UserText>
            </Button>
          )}
          {author && (
            <Button icon={X} onClick={() => setQuery({ author: '' })}>
              <UserText>{author}</UserText>
            </Button>
          )}
        </div>
        <EventList key={JSON.stringify(filter)} filter={filter} />
      </div>
    </Page>
  );
}
