// The measurements of bench/folders: node folders.mjs FILES VERSIONS SECONDS
import { setTimeout as sleep } from 'node:timers/promises';

const [files, versions, seconds] = process.argv.slice(2).map(Number);
const [PORTS, CLIENTS, ROUNDS, SMALL] = [[27100, 27110, 27120], 16, 15, 200];
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];
const range = (count) => Array.from({ length: count }, (_, index) => index);

async function send(path, body, { port = PORTS[0], key = '' } = {}) {
  const headers = { 'content-type': 'application/json', ...(key && { authorization: `Bearer ${key}` }) };
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${text}`);
  return text.trimEnd().split('\n').filter(Boolean).map((line) => JSON.parse(line));
}

const put = (path) => ({ put: { path, data: btoa(path) } });
const change = async (folder, steps, caller) => (await send('FolderService/ChangeFolder', { folder, steps }, caller))[0];

/** Makes a folder with one directory of distinct files. The first change after that waits for their hashes. */
async function create(name, count, caller) {
  const options = { pin: { name, minCopies: 2, maxCopies: 2 }, cidVersion: 1 };
  await send('ContentService/Add', { options, path: 'top/first', data: btoa(name) }, caller);
  for (let first = 0; first < count; first += 20000) {
    const steps = range(Math.min(20000, count - first)).map((index) => put(`${name}-${first + index}`));
    await change(name, steps, caller);
  }
  await change(name, [put('warm')], caller);
}

/** Returns the median milliseconds of a change of each folder. The folders take turns, because the speed of a machine drifts. */
async function time(folders, caller) {
  const times = folders.map(() => []);
  for (const round of range(ROUNDS)) {
    for (const [index, folder] of folders.entries()) {
      const start = performance.now();
      await change(folder, [put(`timed-${folder}-${round}-${start}`)], caller);
      times[index].push(performance.now() - start);
    }
  }
  return times.map(median);
}

async function race() {
  await create('race', SMALL);
  const [start, acknowledged] = [performance.now(), []];
  await Promise.all(
    range(CLIENTS).map(async (client) => {
      for (let number = 0; performance.now() - start < seconds * 1000; number++) {
        const path = `client-${client}-${number}`;
        await change('race', [put(path)], { port: PORTS[client % PORTS.length] });
        acknowledged.push(path);
      }
    }),
  );
  const rate = acknowledged.length / ((performance.now() - start) / 1000);
  const { version } = await change('race', [put('last')]);
  const present = new Set((await send('ContentService/ListDirectory', { cid: version.cid })).map((line) => line.result.name));
  const lost = acknowledged.filter((path) => !present.has(path));
  if (lost.length > 0) throw new Error(`the newest version lacks ${lost.length} acknowledged files`);
  console.log(`${CLIENTS} clients: ${rate.toFixed(1)} changes a second; all ${acknowledged.length} files are in version ${version.number}`);
}

async function compare(who, caller) {
  await create(`small-${who}`, SMALL, caller);
  await create(`large-${who}`, files, caller);
  await create(`long-${who}`, SMALL, caller);
  for (const number of range(versions)) await change(`long-${who}`, [{ put: { path: 'counter', data: btoa(`${who} ${number}`) } }], caller);
  const [small, large, long] = await time(['small', 'large', 'long'].map((kind) => `${kind}-${who}`), caller);
  const ratio = (value) => (value / small).toFixed(2);
  console.log(
    `${who}: ${small.toFixed(0)} ms among ${SMALL} files, ${ratio(large)} times that among ${files},`,
    `${ratio(long)} after ${versions} versions`,
  );
}

/** The first key closes the API, so the user comes last. */
async function createUser() {
  await send('UserService/CreateUser', { name: 'root', role: 'USER_ROLE_ADMIN' });
  const [{ secret: root }] = await send('UserService/CreateKey', { user: 'root' });
  await send('UserService/CreateUser', { name: 'ann', limits: { maxBytes: 1e10 } }, { key: root });
  return { key: (await send('UserService/CreateKey', { user: 'ann' }, { key: root }))[0].secret };
}

while (!(await send('OverviewService/PlanPin', { minCopies: 3, maxCopies: 3 }))[0].possible) await sleep(200);
await race();
await compare('administrator');
await compare('user', await createUser());
