// Goes through the whole API with the official client.
//   node client.mjs URL TOKEN CID...        CIDs whose content the IPFS daemon has
// Prints a line a step; exit code 1 with the first that fails.
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { Configuration, RemotePinningServiceClient, Status, TextMatchingStrategy } from '@ipfs-shipyard/pinning-service-client'

const [endpointUrl, accessToken, first, second] = process.argv.slice(2)
const client = new RemotePinningServiceClient(new Configuration({ endpointUrl, accessToken }))
const all = [Status.Queued, Status.Pinning, Status.Pinned, Status.Failed]

const pinned = async (requestid) => {
  for (let i = 0; i < 600; i++) {
    const status = await client.pinsRequestidGet({ requestid })
    if (status.status === Status.Pinned) return status
    await delay(200)
  }
  assert.fail(`${requestid} is not pinned after two minutes`)
}
const status = async (call) => {
  try {
    await call()
    return 200
  } catch (error) {
    return error.response?.status ?? error.status ?? assert.fail(error)
  }
}

const one = await client.pinsPost({ pin: { cid: first, name: 'one', meta: { app: 'a' } } })
const two = await client.pinsPost({ pin: { cid: first, name: 'two' } })
assert.notEqual(one.requestid, two.requestid)
assert.ok([...one.delegates].length > 0)
console.log('ok two requests for one CID')

assert.deepEqual({ ...(await pinned(one.requestid)).pin.meta }, { app: 'a' })
assert.equal((await pinned(two.requestid)).created.getTime(), two.created.getTime())
console.log('ok both are pinned')

const list = await client.pinsGet({ cid: [first], status: all })
assert.deepEqual([...list.results].map((result) => result.pin.name), ['two', 'one'])
assert.equal((await client.pinsGet({ name: 'ON', match: TextMatchingStrategy.Ipartial })).count, 1)
assert.equal((await client.pinsGet({ before: two.created, status: all })).count, 1)
assert.deepEqual([...(await client.pinsGet({ meta: { app: 'a' } })).results].map((result) => result.pin.name), ['one'])
assert.equal((await client.pinsGet({ meta: { app: 'a', team: 'b' } })).count, 0)
console.log('ok lists: newest first, by name, by metadata, before a time')

const three = await client.pinsRequestidPost({ requestid: one.requestid, pin: { cid: second, name: 'three', meta: { app: 'b' } } })
assert.equal(await status(() => client.pinsRequestidGet({ requestid: one.requestid })), 404)
assert.deepEqual({ ...(await pinned(three.requestid)).pin.meta }, { app: 'b' })
assert.equal((await client.pinsRequestidGet({ requestid: two.requestid })).status, Status.Pinned)
console.log('ok replaced with its metadata; the other request keeps the content')

await client.pinsRequestidDelete({ requestid: two.requestid })
await client.pinsRequestidDelete({ requestid: three.requestid })
assert.equal((await client.pinsGet({ cid: [first, second], status: all })).count, 0)
assert.equal(await status(() => client.pinsRequestidDelete({ requestid: two.requestid })), 404)
console.log('ok removed')
