// Preload (node --import) for the compliance program: lets it read the API's description from the file beside this one instead of the network,
// and refuses every connection that does not go to this machine.
import net from 'node:net'
import { register } from 'node:module'
import util from 'node:util'

register('./description.mjs', import.meta.url)

const connect = net.Socket.prototype.connect
net.Socket.prototype.connect = function (...args) {
  const options = Array.isArray(args[0]) ? args[0][0] : args[0]
  const host = typeof options === 'object' ? options.host ?? 'localhost' : typeof args[1] === 'string' ? args[1] : 'localhost'
  if (options?.path === undefined && !['127.0.0.1', '::1', 'localhost'].includes(host)) {
    process.exitCode = 3
    throw new Error(`refused: a connection to ${host}`)
  }
  return connect.apply(this, args)
}

// Its library enjoi calls functions that Node.js no longer has.
Object.assign(util, {
  isFunction: value => typeof value === 'function',
  isNumber: value => typeof value === 'number',
  isObject: value => typeof value === 'object' && value !== null,
  isUndefined: value => value === undefined
})
