// Opens the console's list of pins in a Chromium that has finished starting, with an empty cache. It prints the milliseconds until the
// first rows.
//   node first-rows.mjs PROFILE_FOLDER URL
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';

const [profile, peer] = process.argv.slice(2);
const OBSERVER = `window.firstRows = new Promise((resolve) => {
  new MutationObserver(() => document.querySelector('td') && resolve(performance.now()))
    .observe(document, { childList: true, subtree: true });
});`;

const options = ['--no-sandbox', '--disable-gpu', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'];
const browser = spawn('chromium-headless-shell', [...options, '--remote-debugging-pipe', `--user-data-dir=${profile}`], {
  stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'],
});
function fail(code, signal) {
  throw new Error(`Chromium ended early, with ${signal ?? code}`);
}
browser.on('exit', fail);

// On these pipes, each message of the DevTools protocol ends with a null byte.
const messages = new EventEmitter();
let [unread, lastId] = ['', 0];
browser.stdio[4].setEncoding('utf8').on('data', (text) => {
  const parts = (unread + text).split('\0');
  unread = parts.pop();
  for (const message of parts.map((part) => JSON.parse(part))) messages.emit(String(message.id ?? message.method), message);
});
const receive = (name) => once(messages, name, { signal: AbortSignal.timeout(120_000) });

async function call(method, params, sessionId) {
  browser.stdio[3].write(`${JSON.stringify({ id: ++lastId, method, params, sessionId })}\0`);
  const [{ result, error }] = await receive(String(lastId));
  if (error || result.errorText) throw new Error(`${method} failed: ${error?.message ?? result.errorText}`);
  return result;
}

async function measure() {
  const context = await call('Target.createBrowserContext');
  const target = await call('Target.createTarget', { url: 'about:blank', width: 1280, height: 720, ...context });
  const { sessionId } = await call('Target.attachToTarget', { ...target, flatten: true });
  await call('Page.enable', {}, sessionId);
  await call('Page.addScriptToEvaluateOnNewDocument', { source: OBSERVER }, sessionId);
  await Promise.all([receive('Page.frameNavigated'), call('Page.navigate', { url: `${peer}/console/pins` }, sessionId)]);
  const { result } = await call('Runtime.evaluate', { expression: 'firstRows', awaitPromise: true }, sessionId);
  await call('Target.disposeBrowserContext', context);
  return result.value.toFixed(0);
}

// The first page also pays for the start of the browser.
await measure();
console.log(await measure());
browser.off('exit', fail).stdio[3].end();
