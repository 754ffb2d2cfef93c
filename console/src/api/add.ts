import { withQuery } from '../links';
import { ApiError, BROKEN_OFF, hasStatus } from './ApiError';
import { noteBreak, noteSent } from './requestSize';
import type { PinOptions } from './schema';
import { reject, token } from './session';

export const toAddUrl = (options: PinOptions, chunker: string, isWrapped: boolean, base = '') =>
  withQuery('/add', {
    // A browser reads no response before the end of its upload, and cannot see an error in a trailer.
    'stream-channels': 'false',
    'cid-version': '1',
    'wrap-with-directory': String(isWrapped),
    chunker,
    base,
    name: options.name,
    'replication-min': String(options.minCopies),
    'replication-max': String(options.maxCopies),
    'expire-at': options.expireTime,
    'user-allocations': options.preferredPeers.join(),
  }) +
  Object.entries(options.metadata)
    .map(([key, value]) => `&${new URLSearchParams([[`meta-${key}`, value]])}`)
    .join('');

interface Transfer {
  signal: AbortSignal;
  headers?: Record<string, string>;
  onProgress?: (fraction: number) => void;
}

/** Sends a request with a large body, and returns it after a successful response. Only XMLHttpRequest reports the progress. */
export async function sendBody(method: string, url: string, body: Blob | null, { signal, headers, onProgress }: Transfer) {
  const sent = token.peek();
  const request = new XMLHttpRequest();
  const abort = () => request.abort();
  request.open(method, url);
  if (sent) request.setRequestHeader('Authorization', `Bearer ${sent}`);
  for (const header of Object.entries({ 'X-Expects-Error-Cause': '1', ...headers })) request.setRequestHeader(...header);
  const started = performance.now();
  let progress = { bytes: 0, time: 0 };
  request.upload.onprogress = ({ loaded, total }) => {
    progress = { bytes: loaded, time: performance.now() - started };
    if (total > 0) onProgress?.(loaded / total);
  };
  signal.addEventListener('abort', abort);
  await new Promise((resolve) => {
    request.onloadend = resolve;
    request.send(body);
  });
  signal.removeEventListener('abort', abort);
  if (request.status === 401) await reject(sent);
  if (request.status > 0 && request.status < 300) {
    noteSent(progress.bytes, progress.time);
    return request;
  }
  const header = (name: string) => request.getResponseHeader(name) ?? '';
  const error = request.status
    ? ApiError.fromBody(request.status, request.responseText, header('X-Error-Cause'), header('X-Error-Facts'))
    : new ApiError(0);
  error.mayBeCut = !signal.aborted && hasStatus(error, ...BROKEN_OFF) && noteBreak(progress.bytes, performance.now() - started);
  throw error;
}

/** Uploads a multipart body, and returns the CID of its root. */
export const postFiles = async (url: string, body: Blob, signal: AbortSignal, onProgress: (fraction: number) => void): Promise<string> =>
  JSON.parse((await sendBody('POST', url, body, { signal, onProgress })).responseText).at(-1).cid;
