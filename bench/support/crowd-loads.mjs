// The loads of bench/crowd. Each runs in a process of its own, so that it does not delay the bystander's timers, and ends with its parent.
//   node crowd-loads.mjs LOAD ADMIN_KEY FOLDER
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect as dial, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import * as calls from './crowd-calls.mjs';

const { PINNING, REST, SLOW_NODE, authorize, createInline, createUnfindable, mapConcurrently, pin, range, scaled } = calls;
const [load, admin, folder] = process.argv.slice(2);
const addUser = (name, limits) => calls.addUser(admin, name, { limits });
const addUsers = (count) => mapConcurrently(range(count), (number) => addUser(`user${number}`));
const pinUnfindable = (key, count) => pin(key, range(count).map(createUnfindable));

/** The crowd's own requests may be refused, which is how a peer protects the others. They are counted for the report. */
let refused = 0;
const countRefusal = () => refused++;

async function repeat(action, pause = 0) {
  for (;;) {
    await action().catch(countRefusal);
    await sleep(pause);
  }
}

/** Starts a request on a connection of its own. */
function open(key, path, onResponse, { headers, ...options } = {}) {
  const handle = (response) => {
    if (response.statusCode !== 200) countRefusal();
    onResponse(response.on('error', countRefusal));
  };
  return request(REST + path, { ...options, agent: false, headers: { ...headers, ...authorize(key) } }, handle).on('error', countRefusal);
}

function readSlowly(stream, bytesPerSecond) {
  stream.on('data', (chunk) => {
    stream.pause();
    setTimeout(() => stream.resume(), (1000 * chunk.length) / bytesPerSecond);
  });
}

/** Lets a user pin files of a node behind a slow link. Small blocks on that link stand for large content on a fast one. */
async function fetchSlowly(key, { files, bytes, chunkBytes, bytesPerSecond }) {
  const link = createServer((near) => {
    const far = dial(SLOW_NODE + 1, '127.0.0.1');
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).on('data', (chunk) => near.write(chunk));
    readSlowly(far, bytesPerSecond);
  });
  await once(link.listen(SLOW_NODE + 2, '127.0.0.1'), 'listening');
  const cids = await mapConcurrently(range(files), () => calls.offer(SLOW_NODE, bytes, chunkBytes));
  await calls.connect(1, SLOW_NODE, SLOW_NODE + 2);
  await pin(key, cids);
}

async function uploadSlowly(users, uploadsOfEach) {
  const options = { method: 'POST', headers: { 'content-type': 'multipart/form-data; boundary=b' } };
  for (const key of (await addUsers(users)).flatMap((each) => range(uploadsOfEach).map(() => each))) {
    const body = open(key, '/add', (response) => response.resume(), options);
    body.write('--b\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n');

    // An upload opens its streams to other peers with its first block.
    body.write(randomBytes(300e3));
    setInterval(() => body.destroyed || body.write(randomBytes(10e3)), 500);
  }
}

const fetchBeyondQuota = (key) => fetchSlowly(key, { files: scaled(18), bytes: 3e6, chunkBytes: 32768, bytesPerSecond: 4e6 });

const loads = {
  unfindable: async () => pinUnfindable(await addUser('alice'), scaled(500)),
  repair: async () => pinUnfindable(await addUser('alice'), scaled(2000)),
  careless: async () => mapConcurrently(await addUsers(scaled(100)), (key) => pinUnfindable(key, 20)),
  fetches: async () => fetchSlowly(await addUser('alice'), { files: scaled(12), bytes: 500e3, chunkBytes: 4096, bytesPerSecond: 100e3 }),

  async backlog() {
    await pinUnfindable(await addUser('alice'), scaled(100000));
    for (const key of await addUsers(15)) repeat(() => calls.send(key, `${PINNING}/pins`), 1000);
  },

  async events() {
    // Pins that stay in the queue are the quickest way to many events, because Kubo has nothing to write for them.
    await pinUnfindable(await addUser('alice'), scaled(100000));
    const carol = await addUser('carol');
    for (const _ of range(8)) repeat(() => calls.send(carol, `${REST}/api/v1/changes`));
  },

  async watches() {
    // A peer allows 8,192 watches.
    const keys = (await addUsers(Math.min(scaled(20), 80))).flatMap((key) => range(100).map(() => key));
    const watch = (key) => once(open(key, '/api/v1/events', (response) => response.resume()).end(), 'response');
    await mapConcurrently(keys, watch);
    const alice = await addUser('alice');
    let count = 0;
    repeat(() => pin(alice, [createInline(count++)]), 20);
  },

  async users() {
    // A cluster has at most 10,000 users.
    await addUsers(Math.min(scaled(1000), 9900));
    repeat(() => addUser('guest').then(() => calls.remove(admin, 'users/guest')));
  },

  async downloads() {
    const [film, keys] = [await calls.upload(admin, 40e6), await addUsers(scaled(130))];
    await mapConcurrently(keys, (key) => pin(key, [film]));
    for (const key of keys) open(key, `/api/v1/content/${film}`, (response) => readSlowly(response, 400e3)).end();

    // The downloads run at full speed until the buffers of their sockets are full.
    await sleep(2000);
  },

  uploads: () => uploadSlowly(scaled(4), 32),
  uploaders: () => uploadSlowly(scaled(100), 3),

  async rate() {
    const alice = await addUser('alice', { maxRequestsPerSecond: 5 });
    for (const _ of range(scaled(64))) repeat(() => calls.send(alice, `${PINNING}/pins`), 100);
  },

  async churn() {
    const alice = await addUser('alice', { maxBytes: 5e6 });
    repeat(async () => calls.remove(alice, `pins/${await calls.upload(alice, 4e6)}`), 100 / scaled(1));
  },

  overshoot: async () => fetchBeyondQuota(await addUser('alice', { maxBytes: 1e6 })),

  async quota() {
    const alice = await addUser('alice', { maxBytes: 1e6 });
    calls.killPeer(folder, 3);
    while (JSON.parse(await calls.send(admin, `${REST}/monitor/metrics/freespace`)).length > 2) await sleep(200);
    await fetchBeyondQuota(alice);
  },
};

process.on('disconnect', () => process.exit()).on('message', () => process.send({ refused, usage: process.cpuUsage() }));
await loads[load]();
process.send('running');
