import { text } from '../text';
import { explain } from './refusals';

/** A failed request, whose message is in the words of the console. Status 0 means that no whole response came. */
export class ApiError extends Error {
  readonly remedy;
  /** The message as one text for each reason of a refusal. */
  readonly reasons;
  /** Whether a proxy may have ended the request for its length, so that a smaller one can pass. */
  mayBeCut = false;

  constructor(
    readonly status: number,
    /** The message of the peer. */
    readonly original: string = text.connection.none(location.host),
    /** The name of the cause, such as RATE_LIMITED. */
    readonly reason = '',
    readonly metadata?: Record<string, string>,
  ) {
    const { message, reasons, remedy } = explain({ message: original, reason, metadata });
    super(message);
    this.remedy = remedy;
    this.reasons = reasons;
  }

  /** Reads an error. The REST API has no field for the cause and its facts, and sends them in headers. */
  static fromBody(status: number, body: string, cause = '', facts = '') {
    try {
      const { message, details } = JSON.parse(body);
      const metadata = details?.[0]?.metadata ?? Object.fromEntries(new URLSearchParams(facts));
      return new ApiError(status, String(message ?? body), String(details?.[0]?.reason ?? cause), metadata);
    } catch {
      // A reverse proxy responds with a page of its own.
      return new ApiError(status, text.connection.status(status));
    }
  }
}

/** The statuses with which a request ends when the connection breaks or a proxy gives it up. */
export const BROKEN_OFF = [0, 408, 499, 502, 504];

export const hasStatus = (error: unknown, ...statuses: number[]) => error instanceof ApiError && statuses.includes(error.status);
export const hasCause = (error: unknown, cause: string) => error instanceof ApiError && error.reason === cause;
/** Returns whether the peer has understood a request and said no. That is an answer, which a mere repetition does not change. */
export const isRefusal = (error: unknown): error is ApiError =>
  error instanceof ApiError && ([400, 403, 404, 409].includes(error.status) || Object.hasOwn(text.refusals.causes, error.reason));
export const mayBeCut = (error: unknown) => error instanceof ApiError && error.mayBeCut;
export const toError = (error: unknown) => (error instanceof Error ? error : new Error(String(error)));
