// Records how the emulators of Netlify and Cloudflare Pages answer the requests in tests/data/static-hosts/sites.json.
// The README of that directory says how to run it.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { NetlifyDev } from '@netlify/dev';

const data = join(import.meta.dirname, '../../data/static-hosts');
const origin = 'http://127.0.0.1:8788';

/** Writes a site whose files each contain their own path, so that a body tells which file was sent. */
async function writeSite(project, site) {
  const rules = ['_redirects', '_headers'].filter((name) => site[name]).map((name) => [name, site[name].join('\n') + '\n']);
  const files = new Map([...site.files.map((path) => [path, path]), ...rules]);
  for (const [path, text] of files) {
    await mkdir(dirname(join(project, 'public', path)), { recursive: true });
    await writeFile(join(project, 'public', path), text);
  }
  return files;
}

/** Returns the status, then the location or the file, and then the headers that came from a rule. */
async function describe(response, files, site) {
  const body = await response.text();
  const file = [...files].find(([, text]) => text === body)?.[0];
  const subject = response.headers.get('location')?.replace(origin, '') ?? (file && `/${file}`);
  const rules = (site._headers ?? []).map((line) => line.trim().toLowerCase());

  // The emulators send a Cache-Control of their own where no rule gives one.
  const isFromRule = ([name, value]) => rules.some((rule) => rule.startsWith(name === 'cache-control' ? `${name}: ${value}` : `${name}:`));
  const headers = [...response.headers].filter(isFromRule);
  return [[response.status, subject].filter(Boolean).join(' '), ...headers.map((header) => header.join(': '))].join(' | ');
}

async function startNetlify(project) {
  await writeFile(join(project, 'netlify.toml'), '[build]\npublish = "public"\n');
  const unused = ['aiGateway', 'blobs', 'database', 'edgeFunctions', 'environmentVariables', 'functions', 'geolocation', 'images'];
  const features = Object.fromEntries(unused.map((name) => [name, { enabled: false }]));
  const emulator = new NetlifyDev({ ...features, projectRoot: project, apiToken: '', skipGitignore: true, serverAddress: null });
  await emulator.start();
  return {
    // The emulator leaves a request that it cannot answer to its caller.
    get: async (target) => (await emulator.handle(new Request(origin + target))) ?? new Response(null, { status: 404 }),
    stop: () => emulator.stop(),
  };
}

async function startCloudflare(project) {
  const program = join(import.meta.dirname, 'node_modules/wrangler/bin/wrangler.js');
  const options = ['--ip=127.0.0.1', `--port=${new URL(origin).port}`, '--compatibility-date=2025-01-01'];
  const offline = { WRANGLER_SEND_METRICS: 'false', WRANGLER_HIDE_BANNER: 'true', CLOUDFLARE_CF_FETCH_ENABLED: 'false' };
  const wrangler = spawn(process.execPath, [program, 'pages', 'dev', 'public', ...options], {
    cwd: project,
    env: { ...offline, PATH: process.env.PATH, HOME: project },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(wrangler, 'close');
  await new Promise((resolve, reject) => {
    createInterface(wrangler.stdout).on('line', (line) => line.includes('Ready on') && resolve());
    closed.then(() => reject(new Error('wrangler ended before it was ready')), reject);
  });
  return {
    get: (target) => fetch(origin + target, { redirect: 'manual' }),
    stop: () => wrangler.kill() && closed,
  };
}

const answers = {};
for (const [name, site] of Object.entries(JSON.parse(await readFile(join(data, 'sites.json'), 'utf8')))) {
  answers[name] = Object.fromEntries(site.requests.map((target) => [target, {}]));
  for (const [host, start] of Object.entries({ netlify: startNetlify, cloudflare: startCloudflare })) {
    const project = await mkdtemp(join(tmpdir(), 'static-host-'));
    const files = await writeSite(project, site);
    const emulator = await start(project);
    try {
      for (const target of site.requests) answers[name][target][host] = await describe(await emulator.get(target), files, site);
    } finally {
      await emulator.stop();
      await rm(project, { recursive: true });
    }
  }
}
await writeFile(join(data, 'answers.json'), JSON.stringify(answers, null, 2) + '\n');
