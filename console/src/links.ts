type Query = Record<string, string | undefined>;

export function withQuery(path: string, query: Query = {}) {
  const search = String(new URLSearchParams(Object.entries(query).flatMap(([name, value]) => (value ? [[name, value]] : []))));
  return search ? `${path}?${search}` : path;
}

export const links = {
  overview: '/console',
  pins: (query?: Query) => withQuery('/console/pins', query),
  pin: (cid: string) => `/console/pins/${encodeURIComponent(cid)}`,
  problems: '/console/problems',
  peers: '/console/peers',
  peer: (id: string) => `/console/peers/${encodeURIComponent(id)}`,
  activity: (query?: Query) => withQuery('/console/activity', query),
  users: '/console/users',
  add: (query?: Query) => withQuery('/console/add', query),
};

/** Returns the CID if the text looks like one, or like a link to one. The peer does the real check. */
export const findCid = (value: string) => /^(?:ipfs:\/\/|\S*\/ipfs\/)?(Qm[1-9A-Za-z]{44}|ba[a-z2-7]{40,})\/?$/.exec(value)?.[1];

export const isLoopback = (url: string) => /^https?:\/\/(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/.test(url);
