import { useLayoutEffect, useRef } from 'preact/hooks';
import { useLocation, useRoute } from 'preact-iso';
import { hasStatus } from '../api/ApiError';
import type { Pin } from '../api/schema';
import { ContentCard } from '../content/ContentCard';
import { hasContent } from '../content/contentLinks';
import { Versions } from '../folder/Versions';
import { shortId } from '../format';
import { links } from '../links';
import { useCall } from '../state/useCall';
import { useKept } from '../state/visits';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Page } from '../ui/layout';
import { Notice } from '../ui/Status';
import { Copies, CopySummary } from './Copies';
import { NotPinned } from './NotPinned';
import { PinActions } from './PinActions';
import { PinFacts } from './PinFacts';
import { PublicAccessCard } from './PublicAccessCard';
import { RuleNotice } from './RuleNotice';

export function PinDetails({ pin }: { pin: Pin }) {
  const { status, folder } = pin;
  // The holders may report a new version a moment after they have it, and the files must not disappear meanwhile.
  const hadCopy = useRef(false);
  hadCopy.current = Number(status?.goodCopies) > 0 || (hadCopy.current && folder?.newest === true);
  return (
    <>
      {folder && !folder.newest && (
        <Notice
          tone="neutral"
          actions={
            <a class="button" href={links.folder({ name: folder.name, owner: folder.owner })}>
              {text.folder.versions.showNewest}
            </a>
          }
        >
          {text.folder.versions.isOld(folder.version, folder.name)}
        </Notice>
      )}
      {status && <CopySummary status={status} />}
      <RuleNotice pin={pin} />
      {hasContent(pin) && hadCopy.current && <ContentCard pin={pin} />}
      {folder && <Versions name={folder.name} owner={folder.owner} />}
      {status && <Copies status={status} />}
      {status && <PublicAccessCard status={status} />}
      <PinFacts pin={pin} />
    </>
  );
}

/** A page that has shown the newest version of a folder goes on doing so. Otherwise Back would seem to undo a change. */
function useNewestVersion(pin?: Pin) {
  const { query, route } = useLocation();
  const visit = useKept('newest', () => ({ wasNewest: false }));
  useLayoutEffect(() => {
    if (!pin) return;
    if (!pin.folder || pin.folder.newest) visit.wasNewest = true;
    else if (visit.wasNewest) route(links.folder({ ...query, name: pin.folder.name, owner: pin.folder.owner }), true);
  }, [pin, visit]);
}

export function PinPage() {
  const { cid = '' } = useRoute().params;
  const query = useCall('PinService/GetPin', { cid }, 2000);
  const isMissing = hasStatus(query.error, 404);
  const pin = isMissing ? undefined : query.data;
  useNewestVersion(pin);
  return (
    <Page key={cid} title={pin?.name.trim() ? pin.name : shortId(cid)} actions={pin && <PinActions pin={pin} />}>
      {isMissing ? <NotPinned cid={cid} /> : <Loaded query={query}>{(found) => <PinDetails pin={found} />}</Loaded>}
    </Page>
  );
}
