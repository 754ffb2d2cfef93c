import { computed, signal } from '@preact/signals';
import { needsSignIn } from '../api/session';

const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
  isVisible.value = !document.hidden;
});
addEventListener('pagehide', () => {
  isVisible.value = false;
});
addEventListener('pageshow', () => {
  isVisible.value = !document.hidden;
});

/** A hidden tab asks the peer for nothing. */
export const isActive = computed(() => isVisible.value && !needsSignIn.value);

/** Whether the caller is unknown: at the start, and from the end of a session until the same caller is back. Nothing stays loaded then. */
export const isLocked = signal(true);

/** Counts the changes made here. Each makes all live views load again. */
export const revision = signal(0);
export const refresh = () => {
  revision.value++;
};

/** Runs a task, and again an interval after each end unless that is 0. Returns the function that stops it. */
export function poll(task: (signal: AbortSignal) => Promise<void>, onError: (error: unknown) => void, interval: number) {
  const stop = new AbortController();
  let timer = setTimeout(run);
  async function run() {
    await task(stop.signal).catch((error) => stop.signal.aborted || onError(error));
    if (interval > 0 && !stop.signal.aborted) timer = setTimeout(run, interval);
  }
  return () => {
    clearTimeout(timer);
    stop.abort();
  };
}
