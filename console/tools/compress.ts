import { readFileSync, writeFileSync } from 'node:fs';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import type { Plugin } from 'vite';

/** Writes a Brotli and a gzip form beside each file, and fails the build if the JavaScript exceeds its budget after Brotli. */
export function compress(budget: { maxFirstViewBytes: number; maxScriptBytes: number }): Plugin {
  return {
    name: 'compress',
    writeBundle({ dir }, bundle) {
      let all = 0;
      let firstView = 0;
      for (const file of Object.values(bundle)) {
        const path = `${dir}/${file.fileName}`;
        const bytes = readFileSync(path);
        const brotli = brotliCompressSync(bytes);
        writeFileSync(`${path}.br`, brotli);
        writeFileSync(`${path}.gzip`, gzipSync(bytes, { level: 9 }));
        if (file.type !== 'chunk') continue;
        all += brotli.length;
        if (!file.isDynamicEntry) firstView += brotli.length;
      }
      if (firstView > budget.maxFirstViewBytes) this.error(`the first view has ${firstView} bytes, over ${budget.maxFirstViewBytes}`);
      if (all > budget.maxScriptBytes) this.error(`the scripts have ${all} bytes, over ${budget.maxScriptBytes}`);
    },
  };
}
