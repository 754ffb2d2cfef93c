import { useRoute } from 'preact-iso';
import { hasStatus } from '../api/ApiError';
import { ContentCard } from '../content/ContentCard';
import { hasContent } from '../content/contentLinks';
import { shortId } from '../format';
import { useCall } from '../state/useCall';
import { Loaded } from '../ui/Loaded';
import { Page } from '../ui/layout';
import { Copies, CopySummary } from './Copies';
import { NotPinned } from './NotPinned';
import { PinActions } from './PinActions';
import { PinFacts } from './PinFacts';
import { PublicAccessCard } from './PublicAccessCard';
import { RuleNotice } from './RuleNotice';

export function PinPage() {
  const { cid = '' } = useRoute().params;
  const query = useCall('PinService/GetPin', { cid }, 2000);
  const isMissing = hasStatus(query.error, 404);
  const pin = isMissing ? undefined : query.data;
  return (
    <Page key={cid} title={pin?.name.trim() ? pin.name : shortId(cid)} actions={pin && <PinActions pin={pin} />}>
      {isMissing ? (
        <NotPinned cid={cid} />
      ) : (
        <Loaded query={query}>
          {(found) => (
            <>
              {found.status && <CopySummary status={found.status} />}
              <RuleNotice pin={found} />
              {hasContent(found) && Number(found.status?.goodCopies) > 0 && <ContentCard pin={found} />}
              {found.status && <Copies status={found.status} />}
              {found.status && <PublicAccessCard status={found.status} />}
              <PinFacts pin={found} />
            </>
          )}
        </Loaded>
      )}
    </Page>
  );
}
