// Adds a folder with two copies, finds it, reads it back, and sees its unpin as an event.
//   CLUSTER_API_KEY=... node client.mjs HOST:9094 FOLDER
import { createReadStream, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import grpc from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'

const [address, folder] = process.argv.slice(2)
const protos = ['content', 'pins', 'events'].map((name) => `ipfscluster/api/v1/${name}.proto`)
const includeDirs = [fileURLToPath(new URL('../../protos', import.meta.url))]
const api = grpc.loadPackageDefinition(loadSync(protos, { includeDirs, defaults: true })).ipfscluster.api.v1
const [content, pins, events] = [api.ContentService, api.PinService, api.EventService]
  .map((Service) => new Service(address, grpc.credentials.createSsl()))
const key = new grpc.Metadata()
key.set('authorization', `Bearer ${process.env.CLUSTER_API_KEY}`)

const metadata = { example: 'node' }
// Sorting keeps the files of a directory together.
const files = readdirSync(folder, { recursive: true }).filter((path) => statSync(join(folder, path)).isFile()).sort()

async function * upload () {
  yield { options: { pin: { name: basename(folder), metadata, minCopies: 2 }, wait: { copies: 2 }, wrap: true } }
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
  for (const pin of page.pins) console.log(`found ${pin.cid} on ${pin.allocations.length} peers`)
  pageToken = page.nextPageToken
} while (pageToken)

for (const path of files) {
  const data = Buffer.concat(await content.readContent({ cid, path }, key).map((part) => part.data).toArray())
  console.log('read', path, data.equals(readFileSync(join(folder, path))) ? 'intact' : 'CHANGED')
}

const watch = events.watchEvents({ cid, types: ['pin.removed'] }, key)
const messages = watch[Symbol.asyncIterator]()
await messages.next() // The first message says that the watch has begun.
await promisify(pins.deletePin).call(pins, { cid }, key)
let event
while (!event) [event] = (await messages.next()).value.events
console.log(event.type, event.cid)
watch.cancel()
