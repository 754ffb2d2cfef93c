import { withQuery } from '../links';
import { ApiError, BROKEN_OFF, hasStatus } from './ApiError';
import { noteBreak, noteSent } from './requestSize';
import type { ExistingPin, PinOptions, PinTerm } from './schema';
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

/** The answer to a finished upload. */
export interface Uploaded {
  cid: string;
  singleCopy: boolean;
  existing?: ExistingPin;
  /** Whether the upload had finished before, with an answer that was lost. Only that answer tells `existing`. */
  wasFinished?: boolean;
}

function parseExisting(header: string): ExistingPin {
  const values = new URLSearchParams(header);
  const read = (key: string) => values.get(key) ?? '';
  const readTerms = (key: string) => values.getAll(key).map((term) => `PIN_TERM_${term.toUpperCase()}` as PinTerm);
  return {
    cid: read('cid'),
    name: read('name'),
    minCopies: Number(read('replication-min')),
    maxCopies: Number(read('replication-max')),
    expireTime: read('expire-at') ? new Date(Number(read('expire-at')) * 1000).toISOString() : undefined,
    rule: read('rule'),
    kept: readTerms('kept'),
    dropped: readTerms('dropped'),
    raised: readTerms('raised'),
    replacedName: values.getAll('dropped').includes('name') ? read('name') : '',
    droppedKeys: read('dropped-keys').split(',').filter(Boolean),
  };
}

/** Reads the headers of a response that has finished the upload of one root. */
export function toUploaded(cid: string, response: XMLHttpRequest): Uploaded {
  const existing = response.getResponseHeader('X-Existing-Pin');
  const singleCopy = response.getResponseHeader('X-Single-Copy') === 'true';
  return { cid, singleCopy, existing: existing ? parseExisting(existing) : undefined };
}

/** Uploads a multipart body with one root. */
export async function postFiles(url: string, body: Blob, signal: AbortSignal, onProgress: (fraction: number) => void) {
  const response = await sendBody('POST', url, body, { signal, onProgress });
  return toUploaded(JSON.parse(response.responseText).at(-1).cid, response);
}
