// Drives a headless Chromium through the DevTools protocol.
import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';

export function startChromium(profile) {
  const options = ['--disable-gpu', '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'];
  if (process.getuid() === 0) options.push('--no-sandbox');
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

  return { call, receive, close: () => browser.off('exit', fail).stdio[3].end() };
}
