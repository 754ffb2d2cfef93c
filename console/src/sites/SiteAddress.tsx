import type { Site } from '../api/schema';
import { text } from '../text';
import { UserText } from '../ui/UserText';
import { Absent } from '../ui/values';

/** The link to a site on the content gateway of the peer that serves this console. */
export const SiteAddress = ({ site: { url } }: { site: Site }) =>
  /^https?:\/\//i.test(url) ? (
    <a href={url} target="_blank" rel="noreferrer">
      <UserText>{url}</UserText>
    </a>
  ) : (
    <Absent>{text.sites.noAddress}</Absent>
  );
