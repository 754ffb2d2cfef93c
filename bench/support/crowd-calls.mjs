// The calls that the users of bench/crowd make, to the first peer and to the IPFS daemons.
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';

export const [REST, PINNING] = ['http://127.0.0.1:27100', 'http://127.0.0.1:27103'];

/** The API ports of two nodes outside the cluster. Each accepts other nodes on the next port. */
export const [FAST_NODE, SLOW_NODE] = [27050, 27060];

export const range = (count) => Array.from({ length: count }, (_, index) => index);
export const scaled = (count) => Math.ceil(count * Number(process.env.SCALE ?? 1));
export const kuboOf = (peer) => 26990 + 10 * peer;
export const authorize = (key) => (key ? { authorization: `Bearer ${key}` } : {});
export const createUnfindable = () => `f01551220${createHash('sha256').update(randomBytes(16)).digest('hex')}`;

/** A CID that contains its content, so that every IPFS daemon can pin it at once. */
export const createInline = (number) => `f01550004${number.toString(16).padStart(8, '0')}`;

/** Returns the body of a response, and throws if its status is an error. */
export async function send(key, url, { headers, ...options } = {}) {
  const response = await fetch(url, { ...options, headers: { ...headers, ...authorize(key) } });
  const body = Buffer.from(await response.arrayBuffer());
  if (!response.ok) throw new Error(`${url}: ${response.status} ${body.subarray(0, 300)}`);
  return body;
}

export async function post(key, path, message, signal) {
  const options = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(message), signal };
  return JSON.parse(await send(key, `${REST}/api/v1/${path}`, options));
}

export const remove = (key, path) => send(key, `${REST}/api/v1/${path}`, { method: 'DELETE' });

export async function kubo(port, command, body) {
  return (await send('', `http://127.0.0.1:${port}/api/v0/${command}`, { method: 'POST', body })).toString();
}

function createFile(bytes) {
  const form = new FormData();
  form.append('file', new Blob([randomBytes(bytes)]), 'file');
  return form;
}

/** Adds random bytes to the cluster, and returns their CID. */
export async function upload(key, bytes, signal) {
  const { cid } = JSON.parse(await send(key, `${REST}/add`, { method: 'POST', body: createFile(bytes), signal }));
  if (!cid) throw new Error('an upload has returned no CID');
  return cid;
}

/** Adds random bytes to a node outside the cluster, and returns their CID. */
export async function offer(node, bytes, chunkBytes = 262144) {
  return JSON.parse(await kubo(node, `add?pin=false&chunker=size-${chunkBytes}`, createFile(bytes))).Hash;
}

/** Connects the IPFS daemon of a peer to a node outside the cluster. */
export async function connect(peer, node, port = node + 1) {
  await kubo(kuboOf(peer), `swarm/connect?arg=/ip4/127.0.0.1/tcp/${port}/p2p/${JSON.parse(await kubo(node, 'id')).ID}`);
}

export async function pin(key, cids, { options, wait, signal } = {}) {
  for (let first = 0; first < cids.length; first += 1000) {
    const requests = cids.slice(first, first + 1000).map((cid) => ({ cid, options }));
    const failed = (await post(key, 'batch:pin', { requests, wait }, signal)).results.find((result) => result.error);
    if (failed) throw new Error(JSON.stringify(failed));
  }
}

/** Creates a user, and returns its key. */
export async function addUser(admin, name, fields = {}) {
  await post(admin, 'users', { name, ...fields });
  return (await post(admin, 'keys', { user: name })).secret;
}

/** Calls a function for all items, eight at a time, and returns the results. */
export async function mapConcurrently(items, action) {
  const [results, entries] = [[], items.entries()];
  const work = async () => {
    for (const [index, item] of entries) results[index] = await action(item);
  };
  await Promise.all(range(8).map(work));
  return results;
}

/** Kills a peer that ./run has started in a folder, with all its services. */
export const killPeer = (folder, peer) => process.kill(-Number(readFileSync(`${folder}/peers/${peer}/pid`, 'utf8')), 'SIGKILL');
