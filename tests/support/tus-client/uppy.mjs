// Drops files on the Uppy of the manual's example, and fails unless it reports success: node uppy.mjs API KEY FOLDER MEMORY PATH...
// MEMORY is a file that stands for the browser's local storage. Each file gets its path as its content.
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import Uppy from '@uppy/core';
import Tus from '@uppy/tus';
import { FileUrlStorage } from 'tus-js-client';

const [api, key, folder, memory, ...paths] = process.argv.slice(2);
const page = readFileSync(new URL('../../../docs/clients/grpc-and-json.md', import.meta.url), 'utf8');
const [example] = page.match(/const uppy = [\s\S]*?(?=```)/);
const uppy = new Function('Uppy', 'Tus', 'api', 'key', 'folder', `${example}; return uppy;`)(Uppy, Tus, api, key, folder);

// A page that is closed before the last response also remembers a finished upload.
uppy.getPlugin('Tus').setOptions({ urlStorage: new FileUrlStorage(memory), removeFingerprintOnSuccess: false });
for (const path of paths) {
  const data = Object.assign(Buffer.from(path), { size: Buffer.byteLength(path), lastModified: 1 });
  uppy.addFile({ name: basename(path), data, meta: { relativePath: path.includes('/') ? `/${path}` : null } });
}
const { successful, failed } = await uppy.upload();
for (const { error } of failed) console.error(error);
process.exit(successful.length === paths.length ? 0 : 1);
