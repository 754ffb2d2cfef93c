// A js-libp2p peer that relays for others, and listens with WebSocket. Reads one JSON command a line from stdin and answers each with one JSON line.
import { createInterface } from 'node:readline'
import { createLibp2p } from 'libp2p'
import { noise } from '@libp2p/noise'
import { yamux } from '@libp2p/yamux'
import { tcp } from '@libp2p/tcp'
import { webSockets } from '@libp2p/websockets'
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { Message } from './node_modules/@libp2p/autonat/dist/src/pb/index.js'
import { preSharedKey } from '@libp2p/pnet'
import { pbStream } from '@libp2p/utils'
import { identify, identifyPush } from '@libp2p/identify'
import { ping } from '@libp2p/ping'
import { multiaddr } from '@multiformats/multiaddr'
import { peerIdFromString } from '@libp2p/peer-id'
import { times, connectionTimes, monitorTimes, pingOptions } from '../js/patience.mjs'
import { describeFailure } from '../js/failures.mjs'

// The address to listen on, and a relay to be reached through.
const [secret, ip = '127.0.0.1', relay] = process.argv.slice(2)
const node = await createLibp2p({
  addresses: { listen: [`/ip4/${ip}/tcp/0`, `/ip4/${ip}/tcp/0/ws`, ...(relay ? [`${relay}/p2p-circuit`] : [])] },
  transports: [tcp(), webSockets(), circuitRelayTransport()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  connectionManager: connectionTimes,
  connectionMonitor: monitorTimes,
  connectionGater: { denyDialMultiaddr: () => false },
  ...(secret ? { connectionProtector: preSharedKey({ psk: new TextEncoder().encode(`/key/swarm/psk/1.0.0/\n/base16/\n${secret}\n`) }) } : {}),
  services: {
    identify: identify(times), identifyPush: identifyPush(times), ping: ping(pingOptions),
    relay: circuitRelayServer({ reservations: { applyDefaultLimit: false } })
  }
})

// Also those that no other peer has confirmed yet.
const listening = () => node.components.transportManager.getAddrs().map(a => `${a.toString().replace(/\/p2p\/\w+$/, '')}/p2p/${node.peerId}`)

const commands = {
  dial: async ({ address }) => (await node.dial(multiaddr(address), { signal: AbortSignal.timeout(60000) })).remoteAddr.toString(),
  ping: async ({ peer }) => await node.services.ping.ping(peerIdFromString(peer), { signal: AbortSignal.timeout(60000) }),
  // Asks a peer whether it can dial back.
  autonat: async ({ peer }) => {
    const stream = await node.dialProtocol(peerIdFromString(peer), '/libp2p/autonat/1.0.0')
    const messages = pbStream(stream).pb(Message)
    const own = { id: node.peerId.toMultihash().bytes, addrs: listening().map(a => multiaddr(a).bytes) }
    await messages.write({ type: Message.MessageType.DIAL, dial: { peer: own } })
    const { dialResponse } = await messages.read({ signal: AbortSignal.timeout(60000) })
    await stream.close()
    return `${dialResponse.status} ${dialResponse.addr ? multiaddr(dialResponse.addr) : dialResponse.statusText}`
  },
  addresses: async () => listening()
}

const write = (message) => process.stdout.write(JSON.stringify(message) + '\n')
write({ peer: node.peerId.toString(), addresses: listening() })
for await (const line of createInterface({ input: process.stdin })) {
  const { id, cmd, ...rest } = JSON.parse(line)
  commands[cmd](rest).then(ok => write({ id, ok }), e => write({ id, error: describeFailure(e) }))
}
await node.stop()
process.exit(0)
