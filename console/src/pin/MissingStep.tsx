import type { ComponentProps } from 'preact';
import { isLoopback } from '../links';
import { text } from '../text';
import { GuideLink } from '../ui/GuideLink';
import { Status } from '../ui/Status';

const words = text.share.missing;

/** Says what keeps an outsider from using a link, and names the guide that changes it. */
export const MissingStep = ({ children, page }: ComponentProps<typeof GuideLink> & { children: string }) => (
  <Status tone="warning">
    <small>
      {children} <GuideLink page={page} />
    </small>
  </Status>
);

/** Matches private IPv4 addresses, and host names that only a local network resolves. */
const LOCAL_NETWORK = /^https?:\/\/((10\.\d+|192\.168|172\.(1[6-9]|2\d|3[01]))\.\d+\.\d+|[\w-]+|[\w.-]+\.(local|lan|internal))([:/]|$)/i;

/** Says why an outsider cannot reach the gateway of a link, if its address shows that. An empty link means that there is no gateway. */
export function GatewayReach({ href }: { href: string }) {
  const step = !href ? words.gateway : isLoopback(href) ? words.listener : LOCAL_NETWORK.test(href) && words.publicUrl;
  return step ? <MissingStep page="share/serve-files">{step}</MissingStep> : null;
}
