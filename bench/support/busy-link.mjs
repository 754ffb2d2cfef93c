// Downloads a file many times at once, and meanwhile times pins and statuses. It fails if any request does.
//   node busy-link.mjs REST_URL GATEWAY_URL CID READERS SECONDS
import { once } from 'node:events';
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const [rest, gateway, cid, readerCount, seconds] = process.argv.slice(2);
const pauseMilliseconds = 50;
let pins = 0;

/** @param {string} name @param {string} figures */
const report = (name, figures) => console.log(`${name.padEnd(44)} ${figures}`);

/** @param {string} method @param {string} target */
async function call(method, target) {
  const response = await fetch(`${rest}/pins/${target}`, { method });
  const text = await response.text();
  if (!response.ok || /"error":"[^"]/.test(text)) throw new Error(`${method} ${target}: ${response.status} ${text}`);
}

// Each pin is a new CID that contains its own four bytes, so no peer has to fetch it.
const pin = () => call('POST', `f01550004${(pins++).toString(16).padStart(8, '0')}`);
const status = () => call('GET', cid);

/**
 * Repeats a call for some time, and returns its 99th percentile in milliseconds.
 * @param {() => Promise<void>} request
 * @param {number} duration
 */
async function measure(request, duration) {
  const times = [];
  for (const end = performance.now() + duration; performance.now() < end; await sleep(pauseMilliseconds)) {
    const start = performance.now();
    await request();
    times.push(performance.now() - start);
  }
  return times.sort((a, b) => a - b)[Math.ceil(times.length * 0.99) - 1];
}

/** @param {number} duration */
const measureBoth = (duration) => Promise.all([measure(pin, duration), measure(status, duration)]);

/** @param {{ bytes: number }} reader */
async function download(reader) {
  const [response] = await once(get(`${gateway}/ipfs/${cid}`), 'response');
  if (response.statusCode !== 200) throw new Error(`a download got status ${response.statusCode}`);
  for await (const chunk of response) reader.bytes += chunk.length;
}

// The first calls open streams and load code.
await measureBoth(1);
const idle = await measureBoth(Number(seconds) * 100);
const readers = Array.from({ length: Number(readerCount) }, () => ({ bytes: 0 }));
const start = performance.now();

// A download that fails ends the process.
readers.forEach(download);
const busy = await measureBoth(Number(seconds) * 1000);
for (const [index, name] of ['a pin', 'a status'].entries()) {
  const figures = `${busy[index].toFixed().padStart(6)} ms   idle ${idle[index].toFixed().padStart(5)} ms   aim: 1000 ms`;
  report(`${name} beside ${readerCount} downloads, at 99 %`, figures);
}

const bytes = readers.map((reader) => reader.bytes);
const megabits = (bytes.reduce((a, b) => a + b) * 8) / (performance.now() - start) / 1000;
const fairness = Math.min(...bytes) / Math.max(...bytes);
report('the slowest reader', `${fairness.toFixed(2)} of the fastest   all: ${megabits.toFixed(1)} Mbit/s   aim: 0.5`);
process.exit(0);
