// The bystander of bench/crowd, on peers that ./run has started in a folder.
//   node crowd.mjs FOLDER PEERS LOAD
//   node crowd.mjs FOLDER 3 repair [SECONDS_ALONE]      without the seconds, it measures and prints them
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import * as calls from './crowd-calls.mjs';

const { FAST_NODE, PINNING, REST, kubo, kuboOf, range } = calls;
const [folder, peers, load, repairAlone] = process.argv.slice(2);
const [DURATION, CALL_TIMEOUT, REPAIR_TIMEOUT] = [1000 * Number(process.env.DURATION ?? 10), 10e3, 60e3];
const report = (text) => console.log(load.padEnd(12) + text);

// The bystander makes no other call while one hangs, so a median would hide even a stall of several seconds.
const mean = (values) => values.reduce((sum, value) => sum + value) / values.length;

const admin = await calls.addUser('', 'root', { role: 'USER_ROLE_ADMIN' });
const bob = await calls.addUser(admin, 'bob');

/** Returns a function that ends the load. That returns the number of refused requests, and the cores that were in use meanwhile. */
async function startLoad() {
  const crowd = fork(new URL('crowd-loads.mjs', import.meta.url), [load, admin, folder]);
  const fail = () => {
    throw new Error(`the load ${load} has ended early`);
  };
  const sample = async () => {
    crowd.send('report');
    const [{ refused, usage }] = await once(crowd, 'message');
    const idle = cpus().reduce((sum, { times }) => sum + times.idle, 0);
    return { refused, idle, own: (usage.user + usage.system) / 1000, at: performance.now() };
  };
  await once(crowd.on('exit', fail), 'message');
  const first = await sample();
  return async () => {
    const last = await sample();
    crowd.off('exit', fail).disconnect();
    const toCores = (name) => (last[name] - first[name]) / (last.at - first.at);
    return { refused: last.refused, idleCores: toCores('idle'), ownCores: toCores('own') };
  };
}

/** Repeats the bystander's calls, and returns the times of each kind. A call that fails counts as infinitely slow. */
async function work(duration, note) {
  const times = { pin: [], upload: [], list: [], read: [] };
  const errors = new Set();
  const time = async (name, call) => {
    const started = performance.now();
    try {
      await call(AbortSignal.timeout(CALL_TIMEOUT));
      times[name].push(performance.now() - started);
    } catch (error) {
      times[name].push(Number.POSITIVE_INFINITY);
      errors.add(`${name} has failed: ${error.message.trim()}`);
    }
  };
  const list = async (signal) => {
    if (JSON.parse(await calls.send(bob, `${PINNING}/pins`, { signal })).results.length < 10) throw new Error('pins are missing');
  };
  for (const end = performance.now() + duration; performance.now() < end; await sleep(50)) {
    const cid = await calls.offer(FAST_NODE, 1000);
    await time('pin', (signal) => calls.pin(bob, [cid], { wait: { timeout: '30s' }, signal }));
    await time('upload', (signal) => calls.upload(bob, 5000, signal));
    await time('list', list);
    await time('read', (signal) => calls.send(bob, `${REST}/api/v1/content/${note}`, { signal }));
  }
  return { times, errors };
}

function compare(name, alone, beside) {
  const [before, after] = [mean(alone), mean(beside)];
  const mark = after > 2 * before + 100 ? '!' : '';
  return `${name} ${before.toFixed(0)} > ${after.toFixed(0)} (${(after / before).toFixed(1)})${mark}`.padEnd(27);
}

const readStoredBytes = async () => JSON.parse(await kubo(kuboOf(1), 'repo/stat?size-only=true')).RepoSize;

async function watchFetchedBytes() {
  const before = await readStoredBytes();
  return async () => `the first peer has fetched ${(((await readStoredBytes()) - before) / 1e6).toFixed(0)} MB for a quota of 1 MB`;
}

/** What a load may harm apart from the time. Each function runs before the load, and returns one that describes the outcome. */
const outcomes = {
  async churn() {
    const removed = await calls.upload(bob, 6e6);
    await calls.remove(bob, `pins/${removed}`);
    return async () => {
      const isKept = (await kubo(kuboOf(1), 'pin/ls?type=recursive')).includes(removed);
      return `a file that the bystander had removed ${isKept ? 'keeps its grace' : 'has lost its grace!'}`;
    };
  },
  overshoot: watchFetchedBytes,
  quota: watchFetchedBytes,
};

async function measureCalls() {
  for (const peer of range(Number(peers))) await calls.connect(peer + 1, FAST_NODE);
  const [note] = await calls.mapConcurrently(range(10), () => calls.upload(bob, 5000));
  await work(DURATION / 8, note);
  const alone = await work(DURATION / 2, note);
  if (alone.errors.size > 0) throw new Error(`without a load, ${[...alone.errors].join('; ')}`);
  const describeOutcome = await outcomes[load]?.();
  const endLoad = await startLoad();

  // An outcome shows only after the peers have noticed the load.
  const beside = await work(describeOutcome ? 2 * DURATION : DURATION, note);
  const { refused, idleCores, ownCores } = await endLoad();
  const figures = Object.keys(alone.times).map((name) => compare(name, alone.times[name], beside.times[name]));
  const slowest = Math.max(...Object.values(beside.times).flat());
  report(`${figures.join('')}slowest ${slowest.toFixed(0)}${refused > 0 ? `; ${refused} of the crowd's calls refused` : ''}`);
  if (idleCores < 0.2) report(`the machine had no idle core, and the crowd's own client took ${ownCores.toFixed(1)}`);
  for (const error of [...beside.errors].slice(0, 4)) report(error);
  if (describeOutcome) report(await describeOutcome());
}

async function measureRepair() {
  const files = await calls.mapConcurrently(range(90), () => calls.upload(bob, 1000));
  const endLoad = repairAlone && (await startLoad());
  await sleep(2000);
  const countShort = async () => {
    const lists = await Promise.all([1, 2].map((peer) => kubo(kuboOf(peer), 'pin/ls?type=recursive')));
    return files.filter((cid) => !lists.every((list) => list.includes(cid))).length;
  };
  const [lost, started] = [await countShort(), performance.now()];
  calls.killPeer(folder, 3);
  while ((await countShort()) > 0 && performance.now() - started < REPAIR_TIMEOUT) await sleep(200);
  const [seconds, left] = [(performance.now() - started) / 1000, await countShort()];
  if (!endLoad) {
    if (left > 0) throw new Error(`without a load, ${left} of ${lost} files were not repaired`);
    console.log(seconds.toFixed(1));
    return;
  }

  await endLoad();
  const mark = left > 0 ? `! ${left} still have one copy` : seconds > 2 * repairAlone + 0.1 ? '!' : '';
  report(`${lost} files after a death: ${repairAlone} > ${seconds.toFixed(1)} s (${(seconds / repairAlone).toFixed(1)})${mark}`);
}

await (load === 'repair' ? measureRepair() : measureCalls());
