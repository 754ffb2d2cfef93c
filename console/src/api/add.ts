import { withQuery } from '../links';
import { ApiError } from './ApiError';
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

/** Uploads a multipart body, and returns the CID of its root. Only XMLHttpRequest reports the progress. */
export async function postFiles(url: string, body: Blob, signal: AbortSignal, onProgress: (fraction: number) => void): Promise<string> {
  const sent = token.peek();
  const request = new XMLHttpRequest();
  request.open('POST', url);
  if (sent) request.setRequestHeader('Authorization', `Bearer ${sent}`);
  request.setRequestHeader('X-Expects-Error-Cause', '1');
  request.upload.onprogress = ({ loaded, total }) => total > 0 && onProgress(loaded / total);
  signal.addEventListener('abort', () => request.abort());
  await new Promise((resolve) => {
    request.onloadend = resolve;
    request.send(body);
  });
  if (request.status === 401) await reject(sent);
  if (request.status === 0) throw new ApiError(0);
  if (request.status !== 200)
    throw ApiError.fromBody(request.status, request.responseText, request.getResponseHeader('X-Error-Cause') ?? '');
  return JSON.parse(request.responseText).at(-1).cid;
}
