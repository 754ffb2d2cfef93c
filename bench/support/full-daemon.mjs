// Stands in for an IPFS daemon that has many pins already. Kubo would need longer to pin a million than all benchmarks take.
//   node full-daemon.mjs serve COUNT PORT
//   node full-daemon.mjs export COUNT PEER_ID      the same pins, for `state import`
//   node full-daemon.mjs requests COUNT OWNER      a request of the Pinning Service API for each, one a millisecond
//   node full-daemon.mjs export-named COUNT PEER_ID      with names and times, in an order unrelated to that of the CIDs
import { createServer } from 'node:http'
import { pipeline } from 'node:stream'

const [command, count, argument] = process.argv.slice(2)

// Lines about CIDs with inline data, in pieces of a thousand.
function * lines (describe) {
  for (let first = 0; first < count; first += 1000) {
    const numbers = Array.from({ length: Math.min(1000, count - first) }, (_, i) => first + i)
    yield numbers.map((n) => JSON.stringify(describe('f01550020' + n.toString(16).padStart(64, '0'), n)) + '\n').join('')
  }
}

const responses = {
  id: () => ({ ID: 'QmYyQSo1c1Ym7orWxLYvCrM2EmxFTANf8wXmmE7DWjhx5N', Addresses: [] }),
  version: () => ({ Version: '0.40.1' }),
  'repo/stat': () => ({ RepoSize: 0, StorageMax: 1e12 }),
  'pin/ls': (cid, stream) => stream ? { Cid: cid, Type: 'recursive' } : { Keys: { [cid]: { Type: 'recursive' } } },
  'pin/add': (cid) => ({ Pins: [cid] })
}

function respond (request, response) {
  const { pathname, searchParams: query } = new URL(request.url, 'http://localhost')
  const name = pathname.replace('/api/v0/', '')
  response.writeHead(name in responses ? 200 : 404, { 'Content-Type': 'application/json' })
  if (name === 'pin/ls' && !query.has('arg')) {
    const pins = query.get('type') === 'direct' ? [] : lines((cid) => ({ Cid: cid, Type: 'recursive' }))
    // The peer ends a listing that is longer than it needs.
    pipeline(pins, response, () => {})
  } else {
    response.end(JSON.stringify(responses[name]?.(query.get('arg'), query.get('stream') === 'true') ?? {}) + '\n')
  }
}

if (command === 'serve') {
  createServer(respond).listen(Number(argument), '127.0.0.1')
} else if (command === 'requests') {
  const describe = (cid, n) => {
    const time = (Date.UTC(2024, 0) + n).toString(16).padStart(12, '0')
    const entry = Buffer.from(`pinning-request/${time.slice(0, 8)}-${time.slice(8)}-7000-8000-000000000000`).toString('hex')
    const metadata = { cid, owner: argument, min: '1', max: '1', size: '32' }
    return { cid: 'f01550034' + entry, type: 'meta-pin', name: `file-${n}`, metadata }
  }
  pipeline(lines(describe), process.stdout, (error) => { if (error) throw error })
} else {
  // A peer hashes the pins that were submitted before its start and that it completes after it.
  const timestamp = new Date(Date.now() + 3600_000).toISOString()
  const pin = { type: 'pin', max_depth: -1, replication_factor_min: 1, replication_factor_max: 1, allocations: [argument], timestamp }
  const label = (rank) => ({ name: 'item ' + String(rank).padStart(9, '0'), timestamp: new Date(Date.parse(timestamp) + rank * 1000) })
  const describe = (cid, n) => ({ cid, ...pin, ...(command === 'export-named' && label(n * 7919 % count)) })
  pipeline(lines(describe), process.stdout, (error) => { if (error) throw error })
}
