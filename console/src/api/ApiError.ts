import { text } from '../text';

/** A failed request. Status 0 means that no whole response came. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string = text.connection.none(location.host),
    /** The name of the cause, such as RATE_LIMITED. */
    readonly reason = '',
  ) {
    super(message);
  }

  /** Reads an error. The REST API has no field for the cause, and sends it in a header. */
  static fromBody(status: number, body: string, cause = '') {
    try {
      const { message, details } = JSON.parse(body);
      return new ApiError(status, String(message ?? body), String(details?.[0]?.reason ?? cause));
    } catch {
      // A reverse proxy responds with a page of its own.
      return new ApiError(status, text.connection.status(status));
    }
  }
}

export const hasStatus = (error: unknown, ...statuses: number[]) => error instanceof ApiError && statuses.includes(error.status);
export const hasCause = (error: unknown, cause: string) => error instanceof ApiError && error.reason === cause;
export const toError = (error: unknown) => (error instanceof Error ? error : new Error(String(error)));
