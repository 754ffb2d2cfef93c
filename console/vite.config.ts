import { defineConfig } from 'vite';
import { compress } from './tools/compress.ts';

const peer = { target: process.env.PEER ?? 'http://127.0.0.1:9094' };

export default defineConfig({
  base: '/console/',
  plugins: [compress({ maxFirstViewBytes: 60_000, maxScriptBytes: 100_000 })],
  // The content security policy allows no data: URLs.
  build: { outDir: 'dist/files', assetsInlineLimit: 0, modulePreload: { polyfill: false }, reportCompressedSize: false },
  server: { host: '127.0.0.1', proxy: { '/api': peer, '/add': peer, '/token': peer } },
});
