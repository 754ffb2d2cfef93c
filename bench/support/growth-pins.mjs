// The pins of bench/growth, and a stand-in for an IPFS daemon that has every tenth of them. CIDs are as long and unordered as real ones.
//   node growth-pins.mjs export COUNT PEER_ID OTHER_ID      for `state import`: a tenth on the first peer, the rest on the other
//   node growth-pins.mjs serve COUNT PORT                   GET /calls counts the requests about single CIDs
//   node growth-pins.mjs held COUNT                         the CIDs of that tenth
import { createCipheriv } from 'node:crypto'
import { createServer } from 'node:http'
import { pipeline } from 'node:stream'

const [command, count, first, second] = process.argv.slice(2)
const PIECE = 1000

// A key stream gives the same digests in each run, at a fraction of the cost of hashing.
function * lines (seed, total, describe) {
  const digests = createCipheriv('aes-128-ctr', Buffer.alloc(16, seed), Buffer.alloc(16))
  for (let start = 0; start < total; start += PIECE) {
    const hex = digests.update(Buffer.alloc(32 * PIECE)).toString('hex')
    let text = ''
    for (let i = 0; i < Math.min(PIECE, total - start); i++) text += describe('f01551220' + hex.slice(64 * i, 64 * i + 64), start + i)
    yield text
  }
}

const heldCount = Math.floor(count / 10)
const held = (describe) => lines(1, heldCount, describe)

function * pins () {
  const describe = (peer, offset) => (cid, n) => `{"replication_factor_min":1,"replication_factor_max":1,"name":"p${offset + n}",` +
    `"mode":"recursive","cid":"${cid}","type":"pin","allocations":["${peer}"],"max_depth":-1}\n`
  yield * held(describe(first, 0))
  yield * lines(2, count - heldCount, describe(second, heldCount))
}

let calls = 0
const responses = {
  id: () => ({ ID: 'QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N', Addresses: [] }),
  version: () => ({ Version: '0.40.1' }),
  'repo/stat': () => ({ RepoSize: 0, StorageMax: 1e12 }),
  'pin/ls': ([cid]) => ({ Keys: { [cid]: { Type: 'recursive' } } }),
  'pin/add': (cids) => ({ Pins: cids }),
  '/calls': () => calls
}

function respond (request, response) {
  const { pathname, searchParams: query } = new URL(request.url, 'http://localhost')
  const name = pathname.replace('/api/v0/', '')
  const cids = query.getAll('arg')
  if (/^(pin|block|dag)\//.test(name)) calls += cids.length
  response.setHeader('Content-Type', 'application/json')
  if (name === 'pin/ls' && cids.length === 0) {
    // The peer ends a listing that is longer than it needs.
    pipeline(query.get('type') === 'direct' ? [] : held((cid) => `{"Cid":"${cid}","Type":"recursive"}\n`), response, () => {})
  } else if (name === 'pin/ls' && heldCount === 0) {
    response.writeHead(500).end(JSON.stringify({ Message: `path '${cids[0]}' is not pinned`, Code: 0, Type: 'error' }))
  } else {
    response.writeHead(name in responses ? 200 : 404).end(JSON.stringify(responses[name]?.(cids) ?? {}) + '\n')
  }
}

if (command === 'serve') {
  createServer(respond).listen(Number(first), '127.0.0.1')
} else {
  pipeline(command === 'held' ? held((cid) => cid + '\n') : pins(), process.stdout, (error) => { if (error) throw error })
}
