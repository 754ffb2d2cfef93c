import { defineConfig } from 'vite';
import { compress } from './tools/compress.ts';
import { manual } from './tools/manual.ts';

const peer = { target: process.env.PEER ?? 'http://127.0.0.1:9094' };

export default defineConfig({
  base: '/console/',
  // After Brotli. Only the first view delays the user. The rest loads in the background, and includes the file manager and the charts.
  plugins: [manual(), compress({ maxFirstViewBytes: 60_000, maxScriptBytes: 115_000 })],
  // The content security policy allows no data: URLs.
  build: { outDir: 'dist/files', assetsInlineLimit: 0, modulePreload: { polyfill: false }, reportCompressedSize: false },
  server: { host: '127.0.0.1', proxy: { '/api': peer, '/add': peer, '/token': peer } },
});
