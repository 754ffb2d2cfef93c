import { X } from 'lucide';
import { visible } from '../format';
import { peerName, peers, seesCluster } from '../state/cluster';
import { useUrlQuery } from '../state/useUrlQuery';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Checkbox, Select } from '../ui/fields';
import { getOrder, showsSites, showsVersions } from './filter';

export function PinFilters({ hiddenSitePins, hiddenVersions }: { hiddenSitePins: number; hiddenVersions: number }) {
  const [query, setQuery] = useUrlQuery();
  const ids = [...peers.value.map(({ id }) => id), ...(query.peer ? [query.peer] : [])];
  const names = { '': text.pins.anyPeer, ...Object.fromEntries(ids.map((id) => [id, visible(peerName(id))])) };
  const omitted = text.pins.omitted[getOrder(query).replace('-desc', '')];
  return (
    <div class="row">
      <Select
        hidesLabel
        label={text.columns.status}
        options={text.pins.statuses}
        value={query.status ?? ''}
        onChange={(status) => setQuery({ status })}
      />
      {seesCluster.value && (
        <Select hidesLabel label={text.columns.peer} options={names} value={query.peer ?? ''} onChange={(peer) => setQuery({ peer })} />
      )}
      <Select
        hidesLabel
        label={text.pins.order}
        options={text.pins.orders}
        value={getOrder(query)}
        onChange={(order) => setQuery({ order })}
      />
      {(hiddenSitePins > 0 || query.sites) && (
        <Checkbox
          label={text.pins.showSites(hiddenSitePins)}
          value={showsSites(query)}
          onChange={(isOn) => setQuery({ sites: isOn ? 'show' : 'hide' })}
        />
      )}
      {(hiddenVersions > 0 || query.versions) && (
        <Checkbox
          label={text.pins.showVersions(hiddenVersions)}
          value={showsVersions(query)}
          onChange={(isOn) => setQuery({ versions: isOn ? 'show' : 'hide' })}
        />
      )}
      {omitted && <small>{omitted}</small>}
      {query.query && (
        <Button icon={X} onClick={() => setQuery({ query: '' })}>
          <span>{text.pins.matching(query.query)}</span>
        </Button>
      )}
      {query.owner && (
        <Button icon={X} onClick={() => setQuery({ owner: '' })}>
          <span>{text.pins.ownedBy(query.owner)}</span>
        </Button>
      )}
    </div>
  );
}
