// Relays TCP on loopback as a distant link would, with a delay in each direction and without a limit on the rate.
//   node delayed-link.mjs ROUND_TRIP_MS PORT:TARGET...
import { connect, createServer } from 'node:net';

const [roundTrip, ...routes] = process.argv.slice(2);
const delay = Number(roundTrip) / 2;
const maxBytesInFlight = 32 << 20;

/**
 * @param {import('node:net').Socket} source
 * @param {import('node:net').Socket} destination
 */
function forward(source, destination) {
  let inFlight = 0;
  /** @param {number} bytes */
  const count = (bytes) => {
    inFlight += bytes;
    if (inFlight > maxBytesInFlight) source.pause();
    else source.resume();
  };
  source.on('data', (chunk) => {
    count(chunk.length);
    setTimeout(() => destination.write(chunk, () => count(-chunk.length)), delay);
  });
  source.on('end', () => setTimeout(() => destination.end(), delay));
  source.on('error', () => destination.destroy());
}

const options = { allowHalfOpen: true, noDelay: true };
for (const route of routes) {
  const [port, target] = route.split(':');
  createServer(options, (near) => {
    const far = connect({ ...options, host: '127.0.0.1', port: Number(target) });
    forward(near, far);
    forward(far, near);
  }).listen(Number(port), '127.0.0.1');
}
