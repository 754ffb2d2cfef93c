import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Marked } from 'marked';
import type { Plugin } from 'vite';

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');

function render(page: string, source: string, pages: string[]) {
  const renderer = new Marked({
    renderer: {
      // The only HTML in a guide are the comments for its test.
      html: () => '',
      heading({ depth, text, tokens }) {
        const id = text.toLowerCase().replace(/[^\w -]/g, '');
        return `<h${depth} id="${id.replaceAll(' ', '-')}">${this.parser.parseInline(tokens)}</h${depth}>\n`;
      },
      link({ href, tokens }) {
        const [title, file = ''] = [this.parser.parseInline(tokens), href.split('#')[0]];
        if (!file || URL.canParse(href)) return `<a href="${href}">${title}</a>`;
        const target = posix.join(posix.dirname(page), file);
        return pages.includes(target)
          ? `<a href="${href.replace('.md', '.html')}">${title}</a>`
          : `${title} <small>(docs/${target})</small>`;
      },
    },
  });
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${/^# (.*)/.exec(source)?.[1]}</title>
<link rel="stylesheet" href="../manual.css">
<link rel="icon" href="../logo.svg">
<main>${renderer.parse(source, { async: false })}</main>
</html>
`;
}

/** Adds the guides that the console links to as web pages, because the manual has no public address and a peer may be offline. */
export function manual(): Plugin {
  // console/build and scripts/sources.sh watch the same files.
  const pages = [...readdirSync(new URL('../../docs/share', import.meta.url)).map((name) => `share/${name}`), 'operate/backup.md'].sort();
  const files = [
    ...pages.map((page) => [page.replace('.md', '.html'), render(page, read(`../../docs/${page}`), pages)]),
    ['manual.css', read('manual.css')],
    ['logo.svg', read('../src/logo.svg')],
  ];
  // Browsers keep assets for a year, so the name of the folder has the hash of its content.
  const folder = `assets/manual-${createHash('sha256').update(JSON.stringify(files)).digest('hex').slice(0, 8)}`;
  return {
    name: 'manual',
    config: () => ({ define: { 'import.meta.env.MANUAL': JSON.stringify(folder) } }),
    generateBundle() {
      for (const [name, source = ''] of files) this.emitFile({ type: 'asset', fileName: `${folder}/${name}`, source });
    },
  };
}
