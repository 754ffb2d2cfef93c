import type { Pin } from './api/schema';

type Query = Record<string, string | undefined>;

export function withQuery(path: string, query: Query = {}) {
  const search = String(new URLSearchParams(Object.entries(query).flatMap(([name, value]) => (value ? [[name, value]] : []))));
  return search ? `${path}?${search}` : path;
}

export const links = {
  overview: '/console',
  pins: (query?: Query) => withQuery('/console/pins', query),
  pin: (cid: string, path?: string) => withQuery(`/console/pins/${encodeURIComponent(cid)}`, { path }),
  folder: (query?: Query) => withQuery('/console/pins/folder', query),
  removedPins: '/console/pins/removed',
  problems: '/console/problems',
  peers: '/console/peers',
  peer: (id: string) => `/console/peers/${encodeURIComponent(id)}`,
  activity: (query?: Query) => withQuery('/console/activity', query),
  users: '/console/users',
  ownKeys: '/console/keys',
  usage: '/console/usage',
  sites: '/console/sites',
  site: (id: string) => `/console/sites/${encodeURIComponent(id)}`,
  add: (query?: Query) => withQuery('/console/add', query),
};

/** Returns the page of a pin. For the newest version of a folder, that is the page which follows its changes. */
export const linkToContent = ({ cid, folder }: Pin, query?: Query) =>
  folder?.newest ? links.folder({ name: folder.name, owner: folder.owner, ...query }) : withQuery(links.pin(cid), query);

/** Returns the CID or IPFS path that a link leads to. Other text stays as it is. */
export function toTarget(value: string) {
  const page = /^https?:\/\/[^/]+\/console\/pins\/(?<cid>\w{40,})(?<query>\?[^#]*)?/.exec(value)?.groups;
  const below = page && new URLSearchParams(page.query).get('path');
  if (page?.cid) return below ? `/ipfs/${page.cid}/${below}` : page.cid;
  const link =
    /^(?<space>ip[fn]s):\/\/(?<root>[^/?#]+)(?<path>[^?#]*)/.exec(value) ??
    /^https?:\/\/(?<root>[a-z0-9]{40,})\.(?<space>ip[fn]s)\.[^/?#]+(?<path>[^?#]*)/.exec(value) ??
    /^(?:https?:\/\/[^/]+|[\w-]+[.:][^/]+)\/(?<space>ip[fn]s)\/(?<root>[^/?#]+)(?<path>[^?#]*)/.exec(value);
  const { space, root, path = '' } = link?.groups ?? {};
  // Unlike decodeURIComponent, this accepts a stray percent sign.
  const decode = (escaped: string) => new URLSearchParams(`path=${escaped}`).get('path') ?? escaped;
  const target = link ? `/${space}/${root}${path.replace(/(%[0-9a-f]{2})+/gi, decode)}` : value;
  return /^(?:\/ipfs\/)?(\w+)\/?$/.exec(target)?.[1] ?? target;
}

/** Returns the CID if the text looks like one, or like a link to one. The peer does the real check. */
export const findCid = (value: string) => /^(Qm[1-9A-Za-z]{44}|ba[a-z2-7]{40,})$/.exec(toTarget(value))?.[1];

/** Returns the page of the pin, or of the path below a pin, that a CID, an IPFS path or a link names. */
export function findPinPage(value: string) {
  const [root = '', ...names] = toTarget(value)
    .replace(/^\/ipfs\//, '')
    .split('/');
  const cid = findCid(root);
  return cid && links.pin(cid, names.filter(Boolean).join('/'));
}

export const isLoopback = (url: string) => /^https?:\/\/(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/.test(url);
