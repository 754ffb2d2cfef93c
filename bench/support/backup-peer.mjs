// A stand-in for a peer with COUNT pins, which serves "backup create" and accepts "backup restore". It prints its port when it is ready.
//   node backup-peer.mjs COUNT
// Nine of ten pins are one raw block of 100 bytes. The tenth is a dag-cbor block that links such a block.
import { createHash } from 'node:crypto'
import { createServer } from 'node:http'
import { pipeline } from 'node:stream/promises'

const count = Number(process.argv[2])
const RAW = 0x55
const DAG_CBOR = 0x71
const END = Buffer.from([2, 0, 0, 0, 2, ...Buffer.from('{}')])

const cidOf = (codec, data) => Buffer.concat([Buffer.from([1, codec, 0x12, 32]), createHash('sha256').update(data).digest()])
const leaf = (i) => Buffer.from(String(i).padStart(100, '0'))
const node = (i) => Buffer.concat([Buffer.from([0x81, 0xd8, 42, 0x58, 37, 0]), cidOf(RAW, leaf(i))])
const keyOf = (cid) => cid.toString('latin1', 4, 14)

// Both blocks of a pin are made from its number, so that is all that has to be kept.
const numbers = new Map()
const roots = Buffer.alloc(36 * count)
for (let i = 0; i < count; i++) {
  let cid = cidOf(RAW, leaf(i))
  numbers.set(keyOf(cid), i)
  if (i % 10 === 0) {
    cid = cidOf(DAG_CBOR, node(i))
    numbers.set(keyOf(cid), i)
  }
  cid.copy(roots, 36 * i)
}

const varint = (value) => (value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)])
const field = (number, bytes) => Buffer.concat([Buffer.from([(number << 3) | 2, ...varint(bytes.length)]), bytes])

function frame (message) {
  const header = Buffer.alloc(5)
  header.writeUInt32BE(message.length, 1)
  return Buffer.concat([header, message])
}

function * messagesOf (body) {
  for (let at = 0; at < body.length; at += 5 + body.readUInt32BE(at + 1)) yield body.subarray(at + 5, at + 5 + body.readUInt32BE(at + 1))
}

const methods = {
  * ExportPinset () {
    for (let start = 0; start < count; start += 1000) {
      let lines = ''
      for (let i = start; i < Math.min(start + 1000, count); i++) {
        lines += `{"replication_factor_min":2,"replication_factor_max":3,"name":"file ${i}","mode":"recursive","shard_size":0,` +
          '"user_allocations":null,"expire_at":"0001-01-01T00:00:00Z","metadata":null,"pin_update":null,"origins":[],' +
          `"cid":"f${roots.toString('hex', 36 * i, 36 * i + 36)}","type":"pin","allocations":[],"max_depth":-1,"reference":null,` +
          '"timestamp":"2026-01-01T00:00:00Z"}\n'
      }
      yield frame(field(1, Buffer.from(lines)))
    }
    yield END
  },
  * ReadBlocks (body) {
    // Each wanted block takes 78 bytes and ends with its CID.
    const [request] = messagesOf(body)
    const results = []
    for (let index = 0; 78 * index < request.length; index++) {
      const cid = request.subarray(78 * index + 42, 78 * index + 78)
      const data = (cid[1] === RAW ? leaf : node)(numbers.get(keyOf(cid)))
      results.push(field(1, Buffer.concat([Buffer.from([8, ...varint(index)]), field(2, data)])))
    }
    yield Buffer.concat([frame(Buffer.concat(results)), END])
  },
  * RestoreContent (body) {
    // Each of these small pins is one message.
    yield Buffer.concat([frame(Buffer.concat([...messagesOf(body)].map(() => Buffer.from([10, 2, 8, 1])))), END])
  }
}

const server = createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray())
  await pipeline(methods[request.url.split('/').pop()]?.(body) ?? ['{}'], response)
})
server.listen(0, '127.0.0.1', () => console.log(server.address().port))
