// Stand-ins for the IPFS daemons of benchmarks, which pin and unpin at once. Each has its own ID, so that its copies count.
//   node instant-daemons.mjs PORT...      GET /total on any of them returns the number of pins of all
import { createHash } from 'node:crypto';
import { createServer } from 'node:http';

const BASE58 = '123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz';
const daemons = process.argv.slice(2).map((port) => ({ port, id: createId(port), pins: new Set() }));

function createId(seed) {
  let text = '';
  for (let rest = BigInt(`0x1220${createHash('sha256').update(seed).digest('hex')}`); rest > 0n; rest /= 58n) {
    text = BASE58[Number(rest % 58n)] + text;
  }
  return text;
}

function listPins(pins, [cid], query) {
  if (cid === undefined) return [200, query.get('type') === 'direct' ? [] : [...pins].map((each) => ({ Cid: each, Type: 'recursive' }))];
  if (pins.has(cid)) return [200, [{ Keys: { [cid]: { Type: 'recursive' } } }]];
  return [500, [{ Message: `path '${cid}' is not pinned`, Code: 0, Type: 'error' }]];
}

// Returns the status and the lines of a response.
function answer({ id, port, pins }, { pathname, searchParams: query }) {
  const cids = query.getAll('arg').map((path) => path.replace('/ipfs/', ''));
  switch (pathname.replace('/api/v0/', '')) {
    case 'id':
      return [200, [{ ID: id, Addresses: [`/ip4/127.0.0.1/tcp/${port}/p2p/${id}`] }]];
    case 'swarm/connect':
      return [200, [{ Strings: [] }]];
    case 'version':
      return [200, [{ Version: '0.40.1' }]];
    case 'repo/stat':
      return [200, [{ RepoSize: 0, StorageMax: 1e12 }]];
    case 'pin/add':
      for (const cid of cids) pins.add(cid);
      return [200, [{ Pins: cids }]];
    case 'pin/rm':
      for (const cid of cids) pins.delete(cid);
      return [200, [{ Pins: cids }]];
    case 'pin/ls':
      return listPins(pins, cids, query);
    case '/total':
      return [200, [daemons.reduce((sum, daemon) => sum + daemon.pins.size, 0)]];
    default:
      return [404, [{}]];
  }
}

for (const daemon of daemons) {
  createServer((request, response) => {
    const [status, lines] = answer(daemon, new URL(request.url, 'http://localhost'));
    response.writeHead(status, { 'Content-Type': 'application/json' });
    response.end(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  }).listen(Number(daemon.port), '127.0.0.1');
}
