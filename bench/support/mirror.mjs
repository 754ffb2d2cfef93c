// The measurements of bench/mirror: node mirror.mjs FOLDER PID FILES NIGHTS PART
// All that the process PID has started counts as the holder.
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { openLink } from './counting-link.mjs';

const work = process.argv[2];
const [holder, files, nights] = process.argv.slice(3, 6).map(Number);
const onlyPull = process.argv[6] === 'pull';
const PEER = 27100;
const FAN_OUT = 14;
const CHANGED_FILES = 40;
const env = { ...process.env, XDG_CACHE_HOME: `${work}/cache`, RESTIC_REPOSITORY: `${work}/restic`, RESTIC_PASSWORD: 'bench' };
const run = (program, options) => promisify(execFile)(program, options, { cwd: work, env });
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

/** Returns the processor seconds of a process and of all that it has started. */
function readSeconds(root) {
  const processes = readdirSync('/proc').filter(Number).flatMap(readProcess);
  const sum = (pid) => processes.reduce((total, each) => total + (each.parent === pid ? each.ticks + sum(each.pid) : 0), 0);
  return sum(root) / 100;
}

function readProcess(pid) {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ').map(Number);
    return [{ pid: Number(pid), parent: fields[1], ticks: fields[11] + fields[12] }];
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return [];
    throw error;
  }
}

/** Waits until the holder has ended the work that a command has left, and returns its processor seconds. */
async function waitForIdle() {
  for (let before = readSeconds(holder); ;) {
    await sleep(1000);
    const after = readSeconds(holder);
    if (after - before < 0.025) return after;
    before = after;
  }
}

/** Reads the inodes of some trees and the caches of the clients, because the commands before may have pushed them out of memory. */
async function warmUp(trees) {
  const existing = trees.filter((tree) => existsSync(`${work}/${tree}`));
  await run('sh', ['-c', 'find cache -type f -exec cat {} + >/dev/null && du -s cache "$@"', 'sh', ...existing]);
}

async function time(trees, program, ...options) {
  await warmUp(trees);
  const { stdout } = await run('/usr/bin/time', ['-o', 'time', '-f', '%U %S %M', program, ...options]);
  const [user, system, kibibytes] = readFileSync(`${work}/time`, 'utf8').split(' ').map(Number);
  return { seconds: user + system, user, system, megabytes: (kibibytes * 1024) / 1e6, stdout };
}

async function control(tree, ...options) {
  const link = await openLink(PEER);
  const before = await waitForIdle();
  const program = `${process.env.CLUSTER_OUT}/ipfs-cluster-ctl`;
  const client = await time([tree], program, '--host', `http://127.0.0.1:${link.port}`, 'folder', ...options);
  const holderSeconds = (await waitForIdle()) - before;
  return { ...client, seconds: client.seconds + holderSeconds, holderSeconds, kilobytes: link.bytes / 1000 };
}

const push = () => control('source', 'push', '-Q', 'source', 'mirror');
const pull = () => control('pulled', 'pull', '-Q', '--delete', 'mirror', 'pulled');
const backUp = () => time(['source'], 'restic', 'backup', '--quiet', 'source');

/** Both ends of a local rsync count, and its protocol is the same as over a network. */
async function rsync() {
  const options = ['-a', '--delete', '--stats', '--no-human-readable', '--no-whole-file'];
  const result = await time(['source', 'synced'], 'rsync', ...options, 'source/', 'synced');
  const totals = [...result.stdout.matchAll(/Total bytes (?:sent|received): (\d+)/g)];
  return { ...result, kilobytes: totals.reduce((sum, [, bytes]) => sum + Number(bytes), 0) / 1000 };
}

/** Returns the place of a file in a tree whose directories have up to 14 entries. */
function getPath(file) {
  const depth = Math.max(3, Math.ceil(Math.log(files) / Math.log(FAN_OUT)));
  const digits = [...file.toString(FAN_OUT).padStart(depth, '0')];
  return `${work}/source/${digits
    .slice(0, -1)
    .map((digit) => `directory-${digit}/`)
    .join('')}file-${file}.dat`;
}

function createTree() {
  for (let file = 0; file < files; file++) {
    if (file % FAN_OUT === 0) mkdirSync(dirname(getPath(file)), { recursive: true });
    writeFileSync(getPath(file), randomBytes(200 + ((file * 7919) % 1800)).toString('hex'));
  }
}

/** Appends to files all over the tree, and then renames the directory of the first 196 files. */
function change(night) {
  const first = FAN_OUT ** 2;
  for (let index = 0; index < CHANGED_FILES; index++) {
    appendFileSync(getPath(first + ((Math.floor((index * (files - first)) / CHANGED_FILES) + night) % (files - first))), 'one more line\n');
  }
  const directory = dirname(dirname(getPath(0)));
  renameSync(night === 0 ? directory : `${directory}-${night - 1}`, `${directory}-${night}`);
}

function report(name, runs, field, unit, label, baselines, aim) {
  const get = (results, key) => median(results.map((result) => result[key]));
  const getPeak = (results) => `${Math.max(...results.map((result) => result.megabytes)).toFixed(0)} MB`;
  const [user, system, holderSeconds] = ['user', 'system', 'holderSeconds'].map((key) => `${get(runs, key).toFixed(2)} s`);
  const value = get(runs, field);
  const parts = [];
  if (baselines[0]) {
    const baseline = get(baselines, field);
    parts.push(`${(value / baseline).toPrecision(2)} of ${label} (${baseline.toFixed(2)} ${unit})${aim ? `, aim ${aim}` : ''}`);
  }
  if (field === 'seconds') {
    parts.push(`user ${user}, system ${system}, holder ${holderSeconds}`);
    parts.push(`peak memory ${getPeak(runs)}${baselines[0] ? ` (${label} ${getPeak(baselines)})` : ''}`);
  }
  console.log(`${name.padEnd(32)} ${value.toFixed(2).padStart(9)} ${unit.padEnd(2)}  ${parts.join('; ')}`);
}

async function runNight() {
  // A cache does not trust a file that has changed a moment ago.
  await sleep(2000);
  return { push: await push(), restic: onlyPull ? null : await backUp(), pull: await pull(), rsync: await rsync() };
}

if (!(files > FAN_OUT ** 2)) throw new Error(`give more than ${FAN_OUT ** 2} files`);
createTree();
mkdirSync(`${work}/cache`);
if (!onlyPull) await run('restic', ['init', '--quiet']);
console.log(`${files} files`);
const first = await runNight();
report('The first push', [first.push], 'seconds', 's', 'restic', [first.restic]);
report('The first pull', [first.pull], 'seconds', 's', 'rsync', [first.rsync]);

const quiet = [];
const busy = [];
for (let night = 0; night < nights; night++) {
  if (!onlyPull) quiet.push(await runNight());
  change(night);
  busy.push(await runNight());
}
const select = (results, name) => results.map((result) => result[name]);
if (!onlyPull) report('A night without changes', select(quiet, 'push'), 'seconds', 's', 'restic', select(quiet, 'restic'), 0.5);
report('A night with changes', select(busy, 'push'), 'seconds', 's', 'restic', select(busy, 'restic'), 0.5);
report('Its traffic', select(busy, 'push'), 'kilobytes', 'kB', 'rsync', select(busy, 'rsync'), 1);
report('A pull of that night', select(busy, 'pull'), 'seconds', 's', 'rsync', select(busy, 'rsync'), 2);
report('Its traffic', select(busy, 'pull'), 'kilobytes', 'kB', 'rsync', select(busy, 'rsync'));
if (!onlyPull) report('A pull without changes', select(quiet, 'pull'), 'seconds', 's', 'rsync', select(quiet, 'rsync'));

const { stdout } = await run('rsync', ['-a', '--checksum', '--delete', '--dry-run', '--itemize-changes', 'source/', 'pulled']);
if (stdout) throw new Error(`the pulled copy differs from the source:\n${stdout}`);
