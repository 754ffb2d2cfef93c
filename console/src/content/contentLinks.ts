import { call } from '../api/client';
import type { ContentLink, Pin } from '../api/schema';
import { isLoopback, links } from '../links';
import { settings } from '../state/cluster';

/** Returns whether a pin holds all of its content. A direct pin holds only the root, and a shard only some blocks. */
export const hasContent = ({ type, maxDepth }: Pin) => type === 'PIN_TYPE_META' || (type === 'PIN_TYPE_DATA' && maxDepth !== 0);

/** Returns the part of a URL that names some content. It begins with the pin's CID, because the content gateway serves only pins. */
export const toUrlPath = (cid: string, path = '') => [cid, ...splitPath(path)].map(encodeURIComponent).join('/');

/** Returns the links to some content on the peer's content gateway, or on the gateways that are configured instead. */
export const getGatewayLinks = (cid: string, path = '') =>
  (settings.value?.gateways ?? [])
    .filter((gateway) => /^https?:\/\//i.test(gateway))
    .map((gateway) => `${gateway.replace(/\/+$/, '')}/ipfs/${toUrlPath(cid, path)}`);

/**
 * Returns a link to a gateway that other machines can reach. One on loopback is left out even if the console is on loopback too, because
 * the console may come through a tunnel that forwards only its own port.
 */
export const findSiteLink = (cid: string, path = '') => getGatewayLinks(cid, path).find((link) => !isLoopback(link));

export const getPageLink = (cid: string, path: string) => location.origin + links.pin(cid, path);

/** Returns the best lasting link to some content. Without a gateway that is its page, which works wherever the console does. */
export const getLastingLink = (cid: string, path: string) => findSiteLink(cid, path) ?? getPageLink(cid, path);

export const splitPath = (path: string) => path.split('/').filter(Boolean);

/** Asks the peer for a link that works without the session's token. Links expire, so each click gets a new one. */
export const createLink = (cid: string, path = '') => call('ContentService/CreateContentLink', { cid, path });

/** Returns the URL of a link, with the format in which it sends a folder. */
export const withFolderFormat = ({ url, info }: ContentLink, format: 'zip' | 'html') =>
  info?.type === 'ENTRY_TYPE_DIRECTORY' ? `${url}&format=${format}` : url;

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
