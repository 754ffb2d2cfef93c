// Uploads a file with tus-js-client through a link that fails, and prints the result as JSON: node upload.mjs ENDPOINT FILE OPTIONS
// OPTIONS is JSON with the client's own options, and these:
//   cutEvery     the link breaks each time that it has carried so many bytes
//   holdAt       the link prints "holding" after so many bytes, and carries no more until the peer closes the connection
//   holdsAtLock  the first response with the status 423 prints "holding"
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { connect, createServer } from 'node:net';
import { Upload } from 'tus-js-client';

const [endpoint, file, json] = process.argv.slice(2);
const { cutEvery = Infinity, holdAt = Infinity, holdsAtLock, ...options } = JSON.parse(json);
const target = new URL(endpoint);
const result = { cuts: 0, sent: 0, offsets: [] };
let awaitsLock = holdsAtLock;
let [nextCut, nextHold] = [cutEvery, holdAt];

const link = createServer((client) => {
  const peer = connect(Number(target.port), target.hostname);
  const end = () => [client, peer].map((socket) => socket.destroy());
  let isHeld = false;
  for (const socket of [client, peer]) socket.on('error', end).on('close', end);
  peer.pipe(client);
  client.on('data', (chunk) => {
    if (isHeld) return;
    result.sent += chunk.length;
    if (result.sent >= nextHold) {
      [nextHold, isHeld] = [Infinity, true];
      console.log('holding');
    } else if (result.sent >= nextCut) {
      [nextCut, isHeld] = [result.sent + cutEvery, true];
      result.cuts++;
      peer.end(end);
    } else if (!peer.write(chunk)) {
      client.pause();
      peer.once('drain', () => client.resume());
    }
  });
});
await once(link.listen(0, '127.0.0.1'), 'listening');

await new Promise((onSuccess, onError) => {
  const upload = new Upload(createReadStream(file), {
    endpoint: `http://127.0.0.1:${link.address().port}${target.pathname}${target.search}`,
    retryDelays: Array(240).fill(500),
    ...options,
    onAfterResponse(_, response) {
      if (awaitsLock && response.getStatus() === 423) {
        awaitsLock = false;
        console.log('holding');
      }
      if (response.getHeader('Upload-Offset')) result.offsets.push(Number(response.getHeader('Upload-Offset')));
      result.cid = response.getHeader('Upload-Cid');
    },
    onSuccess,
    onError,
  });
  upload.start();
});
console.log(JSON.stringify(result));
process.exit();
