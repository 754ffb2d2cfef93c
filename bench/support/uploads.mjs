// Posts new files of 4 KiB to the add of a peer or of Kubo, and prints how many it has added in a second.
//   node uploads.mjs URL CONNECTIONS SECONDS
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'

const [url, connections, seconds] = process.argv.slice(2)
const agent = new Agent({ keepAlive: true })
const headers = { 'Content-Type': 'multipart/form-data; boundary=end-of-file' }
const head = Buffer.from('--end-of-file\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n')
const tail = Buffer.from('\r\n--end-of-file--\r\n')

async function upload() {
  const body = Buffer.concat([head, randomBytes(4096), tail])
  const [response] = await once(request(url, { method: 'POST', agent, headers }).end(body), 'response')
  const output = await text(response)
  const error = response.trailers['x-stream-error']
  if (response.statusCode !== 200 || error) throw new Error(`the add failed with status ${response.statusCode}: ${error ?? output}`)
}

async function uploadUntil(end) {
  let count = 0
  for (; performance.now() < end; count++) await upload()
  return count
}

// The first upload of a peer also checks its IPFS daemon.
await upload()
const start = performance.now()
const counts = await Promise.all(Array.from({ length: Number(connections) }, () => uploadUntil(start + 1000 * Number(seconds))))
console.log(Math.round((1000 * counts.reduce((sum, count) => sum + count)) / (performance.now() - start)))
agent.destroy()
