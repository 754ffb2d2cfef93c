import { useState } from 'preact/hooks';
import { toError } from '../api/ApiError';
import { refresh } from '../state/polling';

/** Runs a change one at a time, keeps its error, and refreshes the live views. */
export function useAction(action: () => Promise<unknown>) {
  const [state, setState] = useState<{ isBusy?: boolean; error?: Error }>({});
  async function run(event?: Event) {
    event?.preventDefault();
    if (state.isBusy) return;
    setState({ isBusy: true });
    setState(
      await action().then(
        () => ({}),
        (error) => ({ error: toError(error) }),
      ),
    );
    refresh();
  }
  return { ...state, run };
}
