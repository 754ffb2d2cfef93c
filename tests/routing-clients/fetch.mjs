// Reads a file of a site by its IPNS name, with nothing but one gateway's routing, and prints what it has verified as JSON.
//   node fetch.mjs GATEWAY NAME PATH
import { createHash } from 'node:crypto'

// Helia needs Node 22 for this one function.
Promise.withResolvers ??= () => {
  const resolvers = {}
  resolvers.promise = new Promise((resolve, reject) => Object.assign(resolvers, { resolve, reject }))
  return resolvers
}

const { withHTTP } = await import('@helia/http')
const { createVerifiedFetch } = await import('@helia/verified-fetch')
const { peerIdFromString } = await import('@libp2p/peer-id')
const { createHeliaLight } = await import('helia')
const { unmarshalIPNSRecord } = await import('ipns')
const { validate } = await import('ipns/validator')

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
