// Proxies limit the time of a request, Traefik to a minute by default. So uploads are sized by what the link has carried so far.
const TARGET_TIME = 20_000;
const MIN_BYTES = 256 * 2 ** 10;

// A browser reads no response before the end of its request, so a refusal costs at most this much.
const MAX_BYTES = 64 * 2 ** 20;

// No proxy has so short a limit.
const MIN_CUT_TIME = 2000;

let limit = MAX_BYTES;

function setLimit(bytes: number) {
  limit = Math.round(Math.min(Math.max(bytes, MIN_BYTES), MAX_BYTES));
}

/** Returns the most bytes that the next request should carry. */
export const requestBytes = () => limit;

/** Notes a request that has succeeded. The size grows slowly, because the proxy's limit may be below the target. */
export function noteSent(bytes: number, milliseconds: number) {
  const timely = (bytes * TARGET_TIME) / Math.max(milliseconds, 1);
  setLimit(milliseconds > TARGET_TIME ? timely : Math.max(limit, Math.min(timely, limit * 1.25)));
}

/** Notes a request that has broken off after some bytes, and returns whether its repetition will be smaller. */
export function noteBreak(bytes: number, milliseconds: number) {
  if (bytes === 0 || milliseconds < MIN_CUT_TIME || limit === MIN_BYTES) return false;
  setLimit(Math.min(limit, bytes) / 2);
  return true;
}
