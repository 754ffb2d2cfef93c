// Runs an add of ipfs-cluster-ctl, and kills it at its last request, when it has sent all its whole pieces.
//   node interrupt.mjs URL PROGRAM ARGUMENT...
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream/promises';

const [url, program, ...options] = process.argv.slice(2);

async function* watch(source) {
  for await (const chunk of source) {
    if (chunk.subarray(0, 1000).includes('format=delta')) command.kill('SIGKILL');
    if (!command.killed) yield chunk;
  }
}

const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
  const peer = connect({ port: new URL(url).port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
  // A broken connection fails the command, which reports it.
  Promise.allSettled([pipeline(client, watch, peer), pipeline(peer, client)]);
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const host = `http://127.0.0.1:${server.address().port}`;
const command = spawn(program, ['--host', host, ...options], { stdio: ['ignore', 'ignore', 'inherit'] });
const [, signal] = await once(command, 'exit');
if (signal !== 'SIGKILL') throw new Error('the add was not interrupted');
process.exit();
