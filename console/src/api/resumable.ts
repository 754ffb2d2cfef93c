import { ApiError, BROKEN_OFF, hasCause, hasStatus } from './ApiError';
import { sendBody, toUploaded } from './add';
import type { Input } from './client';
import { requestBytes } from './requestSize';
import type { AddOptions, PathCondition } from './schema';

// Smaller files are quicker to send again than to keep in pieces.
const MIN_RESUMABLE_BYTES = 32 * 2 ** 20;
const MAX_RETRIES = 16;
const MAX_PAUSE = 15_000;
const STALL_TIMEOUT = 120_000;

/** The destination of a file: a pin, which gets the file's name unless the options have one, or the file at a path of a folder. */
export type Destination =
  { options: Input<AddOptions> } | { folder: string; path: string; message: string; conditions: Input<PathCondition>[] };

/** Returns whether a file should go in pieces, because it is large or too long for one request. */
export const needsPieces = ({ size }: File) => size >= MIN_RESUMABLE_BYTES || size > requestBytes();

const tus = { 'Tus-Resumable': '1.0.0' };
const toBase64 = (value: string) => btoa(String.fromCharCode(...new TextEncoder().encode(value)));

const toMetadata = (values: object) =>
  Object.entries(values)
    .filter(([, value]) => value)
    .map(([key, value]) => `${key} ${toBase64(typeof value === 'string' ? value : JSON.stringify(value))}`)
    .join();

/** Names an upload in the local storage. An expiry counts by its distance, because the form computes its date anew for each attempt. */
const toStorageKey = ({ name, size, lastModified }: File, destination: Destination) =>
  JSON.stringify(['upload', name, size, lastModified, destination], (key, value) =>
    key === 'expireTime' && value ? Math.round((Date.parse(value) - Date.now()) / 3_600_000) : value,
  );

function pause(milliseconds: number, cancel: AbortSignal) {
  const ended = AbortSignal.any([cancel, AbortSignal.timeout(milliseconds)]);
  return new Promise((resolve) => ended.addEventListener('abort', resolve));
}

/** Sends the next bytes. A connection that has died silently is given up, but the peer may take any time after the last byte. */
async function sendPart(url: string, part: Blob, offset: number, cancel: AbortSignal, onSent: (bytes: number) => void) {
  const stalled = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  function onProgress(fraction: number) {
    clearTimeout(timer);
    if (fraction < 1) timer = setTimeout(() => stalled.abort(), STALL_TIMEOUT);
    onSent(offset + fraction * part.size);
  }
  const headers = { ...tus, 'Upload-Offset': String(offset), 'Content-Type': 'application/offset+octet-stream' };
  onProgress(0);
  try {
    return await sendBody('PATCH', url, part, { signal: AbortSignal.any([cancel, stalled.signal]), headers, onProgress });
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Uploads a file with the tus protocol, and returns when it has its copies. After a break it keeps trying for three minutes.
 * A later call with the same file and destination continues too, even after a reload. Aborting the signal discards what was sent.
 * It fails with the cause FULL_UPLOAD_NEEDED if the cluster takes only plain uploads.
 */
export async function sendResumable(file: File, destination: Destination, signal: AbortSignal, onProgress: (fraction: number) => void) {
  const key = toStorageKey(file, destination);
  let url = localStorage.getItem(key);
  let [retries, furthest] = [0, 0];

  async function begin() {
    try {
      if (url) return await sendBody('HEAD', url, null, { signal, headers: tus });
    } catch (error) {
      if (!hasStatus(error, 404)) throw error;
    }
    const headers = { ...tus, 'Upload-Length': String(file.size), 'Upload-Metadata': toMetadata({ filename: file.name, ...destination }) };
    const created = await sendBody('POST', '/api/v1/tus', null, { signal, headers });
    url = new URL(String(created.getResponseHeader('Location')), created.responseURL).pathname;
    localStorage.setItem(key, url);
    return created;
  }

  async function attempt() {
    const first = await begin();
    for (let response = first; ;) {
      const cid = response.getResponseHeader('Upload-Cid');
      if (cid) return { ...toUploaded(cid, response), wasFinished: response === first };
      const offset = Number(response.getResponseHeader('Upload-Offset'));
      if (offset > furthest) [retries, furthest] = [0, offset];
      if (offset >= file.size) throw new ApiError(0);
      signal.throwIfAborted();
      const part = file.slice(offset, offset + requestBytes());
      response = await sendPart(String(url), part, offset, signal, (sent) => onProgress(sent / file.size));
    }
  }

  while (true) {
    try {
      signal.throwIfAborted();
      const uploaded = await attempt();
      localStorage.removeItem(key);
      return uploaded;
    } catch (error) {
      if (url && (signal.aborted || hasCause(error, 'EXPIRY_IN_PAST') || hasCause(error, 'PATH_CONFLICT'))) {
        localStorage.removeItem(key);
        // If this request fails too, the pieces expire by themselves.
        await Promise.allSettled([sendBody('DELETE', url, null, { signal: AbortSignal.timeout(10_000), headers: tus })]);
      }
      if (signal.aborted || !hasStatus(error, ...BROKEN_OFF, 409, 423, 429, 503) || retries === MAX_RETRIES) throw error;
      await pause(Math.min(500 * 2 ** retries++, MAX_PAUSE), signal);
    }
  }
}
