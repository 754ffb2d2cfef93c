// Reads a file of a site by its IPNS name, with nothing but one gateway's routing, and prints what it has verified as JSON.
//   node fetch.mjs GATEWAY NAME PATH
import { createHash } from 'node:crypto'
import { withHTTP } from '@helia/http'
import { createVerifiedFetch } from '@helia/verified-fetch'
import { peerIdFromString } from '@libp2p/peer-id'
import { createHeliaLight } from 'helia'
import { unmarshalIPNSRecord } from 'ipns'
import { validate } from 'ipns/validator'

const [gateway, name, path] = process.argv.slice(2)

const answer = await fetch(`${gateway}/routing/v1/ipns/${name}`, { headers: { accept: 'application/vnd.ipfs.ipns-record' } })
const record = new Uint8Array(await answer.arrayBuffer())
await validate(peerIdFromString(name).publicKey, record)

// The default client also starts libp2p and falls back to public gateways. This one asks no other host.
const options = { delegatedRouters: [gateway], recursiveGateways: [], allowInsecure: true, allowLocal: true }
const verifiedFetch = await createVerifiedFetch(await withHTTP(createHeliaLight(), options).start())
const response = await verifiedFetch(`ipns://${name}/${path}`)
const sha256 = createHash('sha256').update(new Uint8Array(await response.arrayBuffer())).digest('hex')
await verifiedFetch.stop()

console.log(JSON.stringify({ value: unmarshalIPNSRecord(record).value, status: response.status, sha256 }))
