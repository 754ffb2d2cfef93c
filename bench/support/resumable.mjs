// The measurements of bench/resumable: node resumable.mjs FOLDER MIB ROUNDS
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';

const [folder, mib, rounds] = [process.argv[2], Number(process.argv[3]), Number(process.argv[4])];
const [PEER, MIB, CHUNK] = ['http://127.0.0.1:27100', 1 << 20, 1 << 18];
const TUS = { 'Tus-Resumable': '1.0.0' };
const filler = randomBytes(CHUNK - 16);

// A copy on the other peer takes longer, so the first copy always goes to the contacted one.
const { id: self } = await (await fetch(`${PEER}/id`)).json();
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

/** Makes content of which no block is stored yet, without spending the machine's time on random numbers. */
function* createContent(bytes) {
  for (let sent = 0; sent < bytes; sent += CHUNK) yield* [randomBytes(16), filler];
}

async function send(method, path, headers, body = []) {
  const sent = request(PEER + path, { method, headers });
  const [[response]] = await Promise.all([once(sent, 'response'), pipeline(body, sent)]);
  const answer = await text(response);
  if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${response.statusCode} ${answer}`);
  return response.headers;
}

function addPlainly(bytes, copies) {
  const head = '--b\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n';
  const path = `/add?stream-channels=false&cid-version=1&replication=${copies}&user-allocations=${self}`;
  return send('POST', path, { 'Content-Type': 'multipart/form-data; boundary=b' }, [head, ...createContent(bytes), '\r\n--b--\r\n']);
}

async function addByTus(bytes, copies, requestBytes = bytes) {
  const options = btoa(JSON.stringify({ cidVersion: 1, pin: { minCopies: copies, maxCopies: copies, preferredPeers: [self] } }));
  const { location } = await send('POST', '/api/v1/tus', { ...TUS, 'Upload-Length': bytes, 'Upload-Metadata': `options ${options}` });
  for (let offset = 0; offset < bytes; offset += requestBytes) {
    const length = Math.min(requestBytes, bytes - offset);
    const headers = { ...TUS, 'Upload-Offset': offset, 'Content-Length': length, 'Content-Type': 'application/offset+octet-stream' };
    await send('PATCH', `/api/v1/${location}`, headers, createContent(length));
  }
}

async function time(work) {
  const start = performance.now();
  await work();
  return (performance.now() - start) / 1000;
}

/** Returns the folder in /proc of the first peer's gateway service. */
function findGateway() {
  const read = (file) => {
    try {
      return readFileSync(file, 'latin1');
    } catch {
      // The process has ended, or belongs to another user.
      return '';
    }
  };
  const isGateway = (entry) => /\bgateway\b/.test(read(`/proc/${entry}/cmdline`));
  const isOfFirstPeer = (entry) => ['cmdline', 'environ'].some((file) => read(`/proc/${entry}/${file}`).includes(`${folder}/peers/1`));
  return `/proc/${readdirSync('/proc').find((entry) => isGateway(entry) && isOfFirstPeer(entry))}`;
}

async function measurePeak(work) {
  const gateway = findGateway();
  writeFileSync(`${gateway}/clear_refs`, '5');
  await work();
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`${gateway}/status`, 'latin1'))[1]) / 1024;
}

const report = (name, value, unit, rest = '') => console.log(`${name.padEnd(48)} ${value.toFixed(2).padStart(8)} ${unit} ${rest}`);

// The first uploads warm the connections and the code up.
await addPlainly(MIB, 2);
await addByTus(MIB, 2);
for (const copies of [1, 2]) {
  const [plain, whole, parts] = [[], [], []];
  for (let round = 0; round < rounds; round++) {
    plain.push(await time(() => addPlainly(mib * MIB, copies)));
    whole.push(await time(() => addByTus(mib * MIB, copies)));
    parts.push(await time(() => addByTus(mib * MIB, copies, 8 * MIB)));
  }
  const relate = (times) => `${median(times.map((each, round) => each / plain[round])).toFixed(2)} of a plain add`;
  report(`a plain add of ${mib} MiB, copies: ${copies}`, median(plain), 's');
  report('  tus in one request', median(whole), 's', `${relate(whole)} (aim 1.5)`);
  report('  tus in requests of 8 MiB', median(parts), 's', relate(parts));
}
report(`peak of the gateway, a plain add of ${mib} MiB`, await measurePeak(() => addPlainly(mib * MIB, 1)), 'MiB');
for (const size of [mib, 4 * mib])
  report(`peak of the gateway, tus with ${size} MiB`, await measurePeak(() => addByTus(size * MIB, 1)), 'MiB');
