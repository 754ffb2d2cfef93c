// The measurements of bench/deltas: node deltas.mjs FOLDER FILES
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { openLink } from './counting-link.mjs';

const [work, files] = process.argv.slice(2);
const [PEER, RSYNC, ROUNDS] = [27100, 27190, 3];
const run = promisify(execFile);
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

const add = (port, ...options) =>
  run(`${process.env.CLUSTER_OUT}/ipfs-cluster-ctl`, [
    ...`--host http://127.0.0.1:${port} add -Q --cid-version 1 --rmin 2 --rmax 2`.split(' '),
    ...options,
  ]);
const addSite = (port, ...options) => add(port, '-r', '--name', 'site', ...options, `${work}/site`);
const rsync = (port) => run('rsync', ['-r', '--checksum', `${work}/site/`, `rsync://127.0.0.1:${port}/copy/`]);

async function time(command) {
  const start = performance.now();
  await command();
  return (performance.now() - start) / 1000;
}

function report(name, unit, value, ...baselines) {
  const ratios = baselines.map(([label, baseline, aim]) => `${(value / baseline).toPrecision(2)} of ${label}${aim ? ` (aim ${aim})` : ''}`);
  console.log(`${name.padEnd(40)} ${value.toFixed(2).padStart(8)} ${unit.padEnd(3)} ${ratios.join(', ')}`);
}

/** Changes one line before each run of a command, and returns the medians of its time and its bytes. */
async function measureChange(target, bitsPerSecond, rounds, command) {
  const [seconds, kilobytes] = [[], []];
  for (let round = 0; round < rounds; round++) {
    appendFileSync(`${work}/site/0/0.html`, 'one more line\n');
    const link = bitsPerSecond ? await openLink(target, bitsPerSecond) : { port: target, bytes: 0 };
    seconds.push(await time(() => command(link.port)));
    kilobytes.push(link.bytes / 1000);
  }
  return { seconds: median(seconds), kilobytes: median(kilobytes) };
}

async function compareChange(bitsPerSecond, rounds) {
  const full = await measureChange(PEER, bitsPerSecond, rounds, (port) => addSite(port, '--full'));
  const delta = await measureChange(PEER, bitsPerSecond, ROUNDS, (port) => addSite(port, '--base', 'site'));
  const synced = await measureChange(RSYNC, bitsPerSecond, ROUNDS, rsync);
  return (name, field, unit, aims) =>
    report(name, unit, delta[field], ['a full add', full[field], aims[0]], ['rsync', synced[field], aims[1]]);
}

async function measureSite() {
  for (let file = 0; file < files; file++) {
    mkdirSync(`${work}/site/${Math.floor(file / 100)}`, { recursive: true });
    writeFileSync(`${work}/site/${Math.floor(file / 100)}/${file}.html`, randomBytes(3600).toString('hex'));
  }
  await add(PEER, '-r', `${work}/site`);
  await rsync(RSYNC);
  (await compareChange(0, ROUNDS))(`One line in ${files} files`, 'seconds', 's', [null, 20]);
  const trusted = await measureChange(PEER, 0, ROUNDS, (port) => addSite(port, '--base', 'site', '--trust-base'));
  report('The same with --trust-base', 's', trusted.seconds);
  const slow = await compareChange(20e6, 1);
  slow('The same at 20 Mbit/s', 'seconds', 's', [0.1, 10]);
  slow('The same, bytes both ways', 'kilobytes', 'kB', [0.01, 1.2]);
}

mkdirSync(`${work}/copy`);
const identity = process.getuid() === 0 ? 'uid = 0\ngid = 0\n' : '';
writeFileSync(`${work}/rsyncd.conf`, `use chroot = no\nreverse lookup = no\n${identity}[copy]\npath = ${work}/copy\nread only = no\n`);
const daemon = spawn('rsync', ['--daemon', '--no-detach', '--address=127.0.0.1', `--port=${RSYNC}`, `--config=${work}/rsyncd.conf`], {
  stdio: 'ignore',
});
try {
  await measureSite();
} finally {
  daemon.kill();
}
