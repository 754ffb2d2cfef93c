import { useCall } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Pager, usePages } from '../ui/Pager';
import { PeerLink, PinLink } from '../ui/values';

/** Names the pins that have only one copy. A page may cost the peers a pass over the pinset, so it is not kept fresh. */
export function SingleCopies() {
  const pages = usePages();
  const list = useCall('CopyService/ListCopies', { singleCopy: true, pageSize: 5, pageToken: pages.token });
  return (
    <div class="single-copies">
      <Loaded query={list}>
        {({ pins }) => (
          <ul class="examples">
            {pins.map((pin) => {
              const holder = pin.copies.find(({ health }) => health === 'COPY_HEALTH_GOOD' || health === 'COPY_HEALTH_RETAINED');
              return <li key={pin.cid}>{text.overview.onlyOn(<PinLink {...pin} />, <PeerLink {...holder?.peer} />)}</li>;
            })}
          </ul>
        )}
      </Loaded>
      <Pager pages={pages} next={list.data?.nextPageToken} />
    </div>
  );
}
