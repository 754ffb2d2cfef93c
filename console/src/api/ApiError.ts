import { text } from '../text';

/** A failed request. Status 0 means that no whole response came. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string = text.connection.none(location.host),
  ) {
    super(message);
  }

  static fromBody(status: number, body: string) {
    try {
      return new ApiError(status, String(JSON.parse(body).message ?? body));
    } catch {
      // A reverse proxy responds with a page of its own.
      return new ApiError(status, text.connection.status(status));
    }
  }
}

export const hasStatus = (error: unknown, ...statuses: number[]) => error instanceof ApiError && statuses.includes(error.status);
export const toError = (error: unknown) => (error instanceof Error ? error : new Error(String(error)));
