import { signal } from '@preact/signals';
import { type FunctionComponent, h } from 'preact';
import { ApiError } from '../api/ApiError';
import { text } from '../text';
import { Failure } from '../ui/Failure';
import { Loading } from '../ui/Loaded';

type Pages = typeof import('./laterPages');

const pages = signal<Pages | ApiError | undefined>(undefined);
const placeholders: Partial<Record<keyof Pages, FunctionComponent>> = {};

import('./laterPages').then(
  (loaded) => {
    pages.value = loaded;
  },
  (error) => {
    console.warn('the pages could not be loaded:', error);
    pages.value = new ApiError(0);
  },
);

/** Returns the component of a page whose script loads in the background. */
export function later(name: keyof Pages) {
  placeholders[name] ??= () => {
    // A browser does not repeat a failed import.
    if (pages.value instanceof ApiError)
      return <Failure attempt={text.attempts.load} error={pages.value} onRetry={() => location.reload()} />;
    return pages.value ? h(pages.value[name], {}) : <Loading />;
  };
  return placeholders[name];
}
