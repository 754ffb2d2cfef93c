// Saves a picture of the console's overview as soon as it shows a healthy cluster and its charts.
//   node screenshot.mjs PROFILE_FOLDER URL FILE
import { writeFile } from 'node:fs/promises';
import { startChromium } from '../../bench/support/chromium.mjs';

const [profile, url, file] = process.argv.slice(2);
const IS_COMPLETE = `new Promise((resolve) => setInterval(() => {
  if (/fully replicated.*Data since.*Free capacity/s.test(document.body.innerText)) requestAnimationFrame(resolve);
}, 1000))`;

const { call, receive, close } = startChromium(profile);
const target = await call('Target.createTarget', { url: 'about:blank', width: 1280, height: 960 });
const { sessionId } = await call('Target.attachToTarget', { ...target, flatten: true });
await call('Emulation.setScrollbarsHidden', { hidden: true }, sessionId);
await call('Page.enable', {}, sessionId);
await Promise.all([receive('Page.frameNavigated'), call('Page.navigate', { url }, sessionId)]);
await call('Runtime.evaluate', { expression: IS_COMPLETE, awaitPromise: true }, sessionId);
const { data } = await call('Page.captureScreenshot', {}, sessionId);
await writeFile(file, data, 'base64');
close();
