// Opens the console's list of pins in a Chromium that has finished starting, with an empty cache. It prints the milliseconds until the
// first rows.
//   node first-rows.mjs PROFILE_FOLDER URL
import { startChromium } from './chromium.mjs';

const [profile, peer] = process.argv.slice(2);
const OBSERVER = `window.firstRows = new Promise((resolve) => {
  new MutationObserver(() => document.querySelector('td') && resolve(performance.now()))
    .observe(document, { childList: true, subtree: true });
});`;

const { call, receive, close } = startChromium(profile);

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
close();
