import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * Passes connections to a port on loopback, and counts the bytes of both directions.
 * @param {number} target
 * @param {number} [bitsPerSecond] The rate of each direction, which has no limit by default.
 */
export async function openLink(target, bitsPerSecond = Infinity) {
  const link = { bytes: 0 };
  async function* carry(source) {
    let due = 0;
    for await (const chunk of source) {
      link.bytes += chunk.length;
      due = Math.max(due, performance.now() - 5) + (chunk.length * 8000) / bitsPerSecond;
      if (due > performance.now()) await sleep(due - performance.now());
      yield chunk;
    }
  }
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const peer = connect({ port: target, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
    // A broken connection fails the command, which reports it.
    Promise.allSettled([pipeline(client, carry, peer), pipeline(peer, carry, client)]);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return Object.assign(link, { port: server.address().port });
}
