// Adds a folder, finds it, reads it back, replaces a nested file, and sees the unpin of the old version as an event.
//   [CLUSTER_API_KEY=...] node client.mjs http://127.0.0.1:9094 FOLDER
import { createReadStream, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import grpc from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'

const [address, folder] = process.argv.slice(2)
const protos = ['content', 'pins', 'folders', 'events'].map((name) => `ipfscluster/api/v1/${name}.proto`)
const includeDirs = [fileURLToPath(new URL('../../protos', import.meta.url))]
const api = grpc.loadPackageDefinition(loadSync(protos, { includeDirs, defaults: true })).ipfscluster.api.v1
const credentials = address.startsWith('http://') ? grpc.credentials.createInsecure() : grpc.credentials.createSsl()
const [content, pins, folders, events] = [api.ContentService, api.PinService, api.FolderService, api.EventService]
  .map((Service) => new Service(address.replace(/^https?:\/\//, ''), credentials))
const key = new grpc.Metadata()
if (process.env.CLUSTER_API_KEY) key.set('authorization', `Bearer ${process.env.CLUSTER_API_KEY}`)

const name = 'node-example'
const metadata = { example: 'node' }
// Sorting keeps the files of a directory together.
const files = readdirSync(folder, { recursive: true }).filter((path) => statSync(join(folder, path)).isFile()).sort()

async function * upload () {
  yield { options: { pin: { name, metadata }, wait: {}, wrap: true } }
  for (const path of files) {
    yield { path }
    for await (const data of createReadStream(join(folder, path))) yield { data }
  }
}

const { roots: [{ cid }] } = await promisify((done) => Readable.from(upload()).on('error', done).pipe(content.add(key, done)))()
console.log('added', cid)

let pageToken = ''
do {
  const page = await promisify(pins.listPins).call(pins, { metadata, pageToken }, key)
  for (const pin of page.pins) console.log('found', pin.cid, pin.name)
  pageToken = page.nextPageToken
} while (pageToken)

for (const path of files) {
  const data = Buffer.concat(await content.readContent({ cid, path }, key).map((part) => part.data).toArray())
  console.log('read', path, data.equals(readFileSync(join(folder, path))) ? 'intact' : 'CHANGED')
}

const watch = events.watchEvents({ cid, types: ['pin.removed'] }, key)
const messages = watch[Symbol.asyncIterator]()
await messages.next() // The first message says that the watch has begun.
const steps = [{ put: { path: 'notes/today.txt', data: Buffer.from('Hello') } }]
const changed = await promisify(folders.changeFolder).call(folders, { folder: name, steps, unpin: true }, key)
const note = await content.readContent({ cid: name, path: 'notes/today.txt' }, key).map((part) => part.data).toArray()
console.log('changed', changed.cid, Buffer.concat(note).toString())

let event
while (!event) [event] = (await messages.next()).value.events
console.log(event.type, event.cid)
watch.on('error', () => {}).cancel() // A cancelled stream ends with an error.
await promisify(pins.deletePin).call(pins, { cid: changed.cid }, key)
