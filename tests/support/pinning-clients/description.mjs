// Module hook: replaces the address of the API's description in the compliance program's constants by a local file,
// and shortens the second for which the program pauses between requests to spare public services.
import { fileURLToPath } from 'node:url'

const file = fileURLToPath(new URL('ipfs-pinning-service.yaml', import.meta.url))

export async function load (url, context, next) {
  const module = await next(url, context)
  if (url.endsWith('/pinning-service-compliance/dist/src/utils/getQueue.js')) {
    return { ...module, source: module.source.toString().replace('interval: 1000', 'interval: 20') }
  }
  if (!url.endsWith('/pinning-service-compliance/dist/src/utils/constants.js')) return module
  const source = module.source.toString()
  const changed = source.replace(/const specLocation = .*;/, `const specLocation = ${JSON.stringify(file)};`)
  if (changed === source) throw new Error('the compliance program keeps the address of the description elsewhere: adapt description.mjs')
  return { ...module, source: changed }
}
