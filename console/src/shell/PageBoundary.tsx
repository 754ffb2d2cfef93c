import type { ComponentChildren } from 'preact';
import { useErrorBoundary, useLayoutEffect } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { toError } from '../api/ApiError';
import { text } from '../text';
import { Failure } from '../ui/Failure';

/** Shows the error of a page that cannot be drawn, such as one with a malformed URL, and keeps the navigation usable. */
export function PageBoundary({ children }: { children: ComponentChildren }) {
  const [error, reset] = useErrorBoundary((thrown) => reportError(thrown));
  useLayoutEffect(() => reset, [useLocation().url]);
  return error ? <Failure attempt={text.attempts.load} error={toError(error)} onRetry={reset} /> : children;
}
