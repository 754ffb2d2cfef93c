import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { toError } from '../api/ApiError';
import { refresh } from '../state/polling';
import { text } from '../text';
import { reportFailure } from '../work/work';

/** Runs a change one at a time, keeps its error, and refreshes the live views. If its form is gone by then, the tray gets the error. */
export function useAction(action: () => Promise<unknown>, attempt = text.attempts.save) {
  const [state, setState] = useState<{ isBusy?: boolean; error?: Error }>({});
  const isGone = useRef(false);
  useLayoutEffect(
    () => () => {
      isGone.current = true;
    },
    [],
  );
  async function run(event?: Event) {
    event?.preventDefault();
    if (state.isBusy) return;
    setState({ isBusy: true });
    const error = await action().then(() => undefined, toError);
    if (error && isGone.current) reportFailure(attempt, error, action);
    setState({ error });
    refresh();
  }
  return { ...state, run };
}
