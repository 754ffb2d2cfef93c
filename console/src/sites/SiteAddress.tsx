import { text } from '../text';
import { UserText } from '../ui/UserText';
import { Absent } from '../ui/values';

export const isLink = (url: string) => /^https?:\/\//i.test(url);

/** An address of a site. The peer that serves this console knows none if it has no content gateway. */
export const SiteAddress = ({ url }: { url: string }) =>
  isLink(url) ? (
    <a href={url} target="_blank" rel="noreferrer">
      <UserText>{url}</UserText>
    </a>
  ) : (
    <Absent>{text.sites.noAddress}</Absent>
  );
