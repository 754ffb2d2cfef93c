// Uses an unchanged client of an IPFS daemon with the IPFS proxy of a peer.
//   node ipfs-proxy.mjs CLIENT URL RECORDING      CLIENT: kubo-rpc-client or ipfs-http-client
// RECORDING holds what the same client returned with v1.1.6; other results are named below, with the reason.
// One line a call: "ok CALL" or "FAIL CALL" with the difference. Exit code 1 when a call failed.
import { readFile } from 'node:fs/promises'
import { deepStrictEqual } from 'node:assert/strict'

const [name, url, recording] = process.argv.slice(2)
const { create, CID } = await import(name)
const recorded = new Map(JSON.parse(await readFile(recording, 'utf8')).cases.map(one => [one.call, one.result ?? one.error ?? null]))
const ipfs = create({ url: `${url}/api/v0` })

const all = async source => { const items = []; for await (const item of source) items.push(item); return items }
const text = async source => Buffer.concat(await all(source)).toString()
const unknown = CID.parse('bafkreiczzz7f5svxhq5pz2m3v5oxvt5rzhpvlzqvqbwlbqcmrzb5l7hhuu')

/** What JSON makes of a result, with CIDs as text. */
const plain = value => JSON.parse(JSON.stringify(value ?? null, (key, v) => CID.asCID(v)?.toString() ?? (v?.['/'] && Object.keys(v).length === 1 ? v['/'] : typeof v === 'bigint' ? Number(v) : v)))

const added = ({ path, cid, size }) => ({ path, cid, size })
// Content without a name is reported under its CID, as by Kubo. v1.1.6 left the path empty.
const nameless = call => ({ ...recorded.get(call), path: recorded.get(call).cid })
let hello, dag
let failed = 0

async function check (call, perform, expected = recorded.get(call)) {
  let result
  try {
    result = plain(await perform())
  } catch (error) {
    result = { name: error.name, message: error.message, ...(error.response ? { status: error.response.status } : {}) }
  }
  try {
    if (expected === undefined) throw new Error('no recorded result')
    if (typeof expected === 'function') expected(result)
    else deepStrictEqual(result, expected)
    console.log(`ok ${call}`)
  } catch (error) {
    failed++
    console.log(`FAIL ${call}: ${error.message}\n    result ${JSON.stringify(result)}`)
  }
}

await check("add('hello')", async () => { const one = await ipfs.add(`hello ${name}`); hello = one.cid; return added(one) }, nameless("add('hello')"))
await check('add({path, content})', async () => added(await ipfs.add({ path: 'x.txt', content: `named ${name}` })))
await check('add(..., {wrapWithDirectory, cidVersion: 1, rawLeaves})',
  async () => added(await ipfs.add({ path: 'x.txt', content: `named ${name}` }, { wrapWithDirectory: true, cidVersion: 1, rawLeaves: true })))
await check('add(..., {pin: false})', async () => added(await ipfs.add(`unpinned ${name}`, { pin: false })), nameless('add(..., {pin: false})'))
// v1.1.6 sent an error and the result in one response.
await check('add(..., {onlyHash: true})', () => ipfs.add(`hash only ${name}`, { onlyHash: true }),
  { name: 'HTTPError', message: 'only-hash is not supported when adding to cluster', status: 500 })
await check('add with progress', async () => {
  const progress = []
  await ipfs.add({ path: 'big', content: new Uint8Array(1500000) }, { progress: (bytes, path) => progress.push([bytes, path]) })
  return progress
}, recorded.get('add 1.5 MB with progress')?.progress.map(([bytes]) => [bytes, 'big'])) // v1.1.6 omits the name
await check('addAll(directory, {wrapWithDirectory, hashAlg, chunker, trickle})', async () => (await all(ipfs.addAll(
  [{ path: 'top/a.txt', content: 'js a' }, { path: 'top/sub/b.txt', content: 'js b' }], { wrapWithDirectory: true, chunker: 'size-2', trickle: true }))).map(added))
await check('add with mode and mtime', async () => added(await ipfs.add({ path: 'm', content: 'mm', mode: 0o644, mtime: { secs: 1700000000, nsecs: 5 } })))
await check("add(..., {chunker: 'bogus'})", () => ipfs.add('x', { chunker: 'bogus' }), // v1.1.6 hides the error in a trailer
  { name: 'HTTPError', message: 'unrecognized chunker option: bogus', status: 500 })
await check('add a stream', async () => added(await ipfs.add((async function * () { yield Buffer.from('part1 '); yield Buffer.from('part2') })())),
  nameless('add a stream'))

await check('pin.add(cid)', () => ipfs.pin.add(hello))
await check('pin.add(cid, {recursive: false})', () => ipfs.pin.add(hello, { recursive: false }))
await check('pin.add(path)', () => ipfs.pin.add(`/ipfs/${hello}`))
await check('pin.add bad', () => ipfs.pin.add('/ipfs/foo'))
await check('pin.addAll', () => all(ipfs.pin.addAll([hello, hello])))
await check('pin.add with name', () => ipfs.pin.add(hello, { name: 'js name' }))
await check('pin.ls({paths})', () => all(ipfs.pin.ls({ paths: hello })))
await check('pin.ls unknown', () => all(ipfs.pin.ls({ paths: unknown })))
// v1.1.6 listed all pins as recursive, whatever was asked for.
const direct = await ipfs.block.put(Buffer.from(`direct ${name}`))
await ipfs.pin.add(direct, { recursive: false })
await check("pin.ls({type: 'direct'})", () => all(ipfs.pin.ls({ type: 'direct' })), [{ type: 'direct', cid: direct.toString() }])
await check('pin.rm', () => ipfs.pin.rm(hello), hello.toString())
await check('pin.rm again', () => ipfs.pin.rm(hello))
await check('pin.rmAll', () => all(ipfs.pin.rmAll([hello])))

await check('cat', () => text(ipfs.cat(hello)), `hello ${name}`)
await check('block.put {pin: true}', () => ipfs.block.put(Buffer.from(`js block pinned ${name}`), { pin: true }))
await check('dag.put', async () => { dag = await ipfs.dag.put({ hello: name }); return dag })
await check('dag.put {pin: true}', () => ipfs.dag.put({ hello: name, pinned: true }, { pin: true }))
await check('dag.get', () => ipfs.dag.get(dag))
await check('pinned nodes are in the pinset', async () => (await all(ipfs.pin.ls({ paths: [await ipfs.dag.put({ hello: name, pinned: true })] }))).length, 1)
await check('files.write and read', async () => {
  await ipfs.files.write('/js-client', Buffer.from('mfs'), { create: true, truncate: true })
  return text(ipfs.files.read('/js-client'))
}, 'mfs')
await check('id', async () => typeof (await ipfs.id()).id.toString(), 'string')
await check('version', async () => typeof (await ipfs.version()).version, 'string')
await check('cat that is aborted', async () => text(ipfs.cat(unknown, { signal: AbortSignal.timeout(500) })), result => deepStrictEqual(/Abort|Timeout/.test(result.name), true))

// Clients of v1.1.6 failed: "Cannot convert undefined to a BigInt".
const sizes = result => deepStrictEqual([Object.keys(result).sort(), result.repoSize > 0, result.storageMax > 0],
  [['numObjects', 'repoPath', 'repoSize', 'storageMax', 'version'], true, true])
await check('repo.stat', () => ipfs.repo.stat(), sizes)
await check('stats.repo', () => ipfs.stats.repo(), sizes)
await check('repo.gc', async () => (await all(ipfs.repo.gc())).every(removed => removed.cid), true)

console.log(failed === 0 ? 'all passed' : `${failed} failed`)
process.exit(failed ? 1 : 0)
