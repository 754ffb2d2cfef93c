import { EventSourceParserStream } from 'eventsource-parser/stream';
import { ApiError } from './ApiError';
import { send } from './client';

/** Reads the responses of a streaming method as server-sent events. EventSource could not send the token. */
export async function* stream<T>(path: string, init: Pick<RequestInit, 'method' | 'body' | 'signal'>): AsyncGenerator<T> {
  const { body } = await send(`/api/v1/${path}`, { ...init, headers: { Accept: 'text/event-stream' } });
  if (!body) throw new ApiError(0);
  const reader = body.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream()).getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    if (next.value.event === 'error') throw ApiError.fromBody(500, next.value.data);
    yield JSON.parse(next.value.data);
  }
}
