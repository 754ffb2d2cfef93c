import type { Entry } from './files';

const MAX_JOINED_FILE_BYTES = 256_000;
const MAX_PIECE_BYTES = 8_000_000;
const MAX_PIECE_PARTS = 600;

/** Builds the body of an upload. Small files are read and joined: a browser needs minutes for thousands of separate ones. */
export async function toMultipart(entries: Entry[], signal: AbortSignal, onProgress: (fraction: number) => void) {
  const boundary = crypto.getRandomValues(new Uint32Array(5)).join('-');
  const pieces: Blob[] = [];
  let parts: (string | Promise<ArrayBuffer>)[] = [];
  let size = 0;
  async function join() {
    pieces.push(new Blob(await Promise.all(parts)));
    [parts, size] = [[], 0];
    signal.throwIfAborted();
  }

  for (const [i, { path, file }] of entries.entries()) {
    const disposition = `Content-Disposition: form-data; name="file"; filename="${encodeURIComponent(path)}"`;
    parts.push(`--${boundary}\r\n${disposition}\r\nContent-Type: application/${file ? 'octet-stream' : 'x-directory'}\r\n\r\n`);
    if (file && file.size >= MAX_JOINED_FILE_BYTES) {
      await join();
      pieces.push(file);
    } else if (file) {
      parts.push(file.arrayBuffer());
      size += file.size;
    }
    parts.push('\r\n');
    if (size >= MAX_PIECE_BYTES || parts.length >= MAX_PIECE_PARTS) {
      await join();
      onProgress(i / entries.length);
    }
  }
  await join();
  return new Blob([...pieces, `--${boundary}--\r\n`], { type: `multipart/form-data; boundary=${boundary}` });
}
