import { useCall } from '../state/useCall';
import { text } from '../text';
import { InfoDialog } from '../ui/Dialog';
import { Loaded } from '../ui/Loaded';
import { Notice } from '../ui/Status';
import { PeerLink } from '../ui/values';

export function ProvidersDialog({ cid }: { cid: string }) {
  const search = useCall('OverviewService/FindProviders', { cid, safeOnly: true });
  return (
    <InfoDialog title={text.providers.title}>
      <p class="muted">{text.providers.meaning}</p>
      <Loaded query={search}>
        {({ providers, skipped }) =>
          providers.length === 0 ? (
            <Notice tone="warning" role="alert">
              {skipped ? text.providers.skipped : text.providers.nobody}
            </Notice>
          ) : (
            <ul class="examples">
              {providers.map(({ ipfsId, peer }) => (
                <li key={ipfsId}>{peer ? <PeerLink {...peer} /> : <code>{ipfsId}</code>}</li>
              ))}
            </ul>
          )
        }
      </Loaded>
    </InfoDialog>
  );
}
