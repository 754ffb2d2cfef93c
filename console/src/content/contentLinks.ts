import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { isLoopback } from '../links';
import { settings } from '../state/cluster';
import { text } from '../text';

/** Returns whether a pin holds all of its content. A direct pin holds only the root, and a shard only some blocks. */
export const hasContent = ({ type, maxDepth }: Pin) => type === 'PIN_TYPE_META' || (type === 'PIN_TYPE_DATA' && maxDepth !== 0);

/** Returns the part of a URL that names some content. It begins with the pin's CID, because the content gateway serves only pins. */
export const toUrlPath = (cid: string, path = '') => [cid, ...splitPath(path)].map(encodeURIComponent).join('/');

/** Returns the links to some content on the peer's content gateway, or on the gateways that are configured instead. */
export const getGatewayLinks = (cid: string, path = '') =>
  (settings.value?.gateways ?? [])
    .filter((gateway) => /^https?:\/\//i.test(gateway))
    .map((gateway) => `${gateway.replace(/\/+$/, '')}/ipfs/${toUrlPath(cid, path)}`);

/** Returns a gateway link that this browser can open. A gateway has an origin of its own, so a web site works there. */
export const findSiteLink = (cid: string, path = '') =>
  getGatewayLinks(cid, path).find((link) => !isLoopback(link) || isLoopback(location.href));

/** Returns the best lasting link to some content. */
export const getLastingLink = (cid: string, path: string) => findSiteLink(cid, path) ?? `ipfs://${toUrlPath(cid, path)}`;

export const splitPath = (path: string) => path.split('/').filter(Boolean);

/** Asks the peer for a link that works without the session's token. Links expire, so each click gets a new one. */
export const createLink = (cid: string, path = '') => call('ContentService/CreateContentLink', { cid, path });

/** Asks for a short-lived link to a folder on a gateway that needs keys. The links of the API would send it as an archive. */
export async function createFolderLink(cid: string, path: string) {
  const { url } = await call('LinkService/CreateLink', { cid, path, ttl: '3600s' });
  if (!url || (isLoopback(url) && !isLoopback(location.href))) throw new Error(text.share.unreachable);
  return url;
}

/** Lets the browser save the content. It streams to the disk, so its size does not matter. */
export function save(url: string) {
  Object.assign(document.createElement('a'), { href: `${url}&download=true`, download: '' }).click();
}

export function openTab(url: string) {
  // With "noopener" the result would not tell whether a pop-up blocker has stepped in.
  const tab = open(url, '_blank');
  if (tab) tab.opener = null;
  else location.assign(url);
}
