import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { toError } from '../api/ApiError';
import { refresh } from '../state/polling';
import { Button, type ButtonProps } from './Button';
import { closeDialog, InfoDialog, openDialog } from './Dialog';
import { Failure } from './Failure';
import { notify } from './Toast';

type Props = ButtonProps & { attempt: string; action: () => Promise<unknown>; done?: ComponentChildren };

/** A button for a change that needs no question. */
export function ActionButton({ attempt, action, done, ...button }: Props) {
  const [isBusy, setBusy] = useState(false);
  async function run() {
    closeDialog();
    setBusy(true);
    try {
      await action();
      if (done) notify(done);
    } catch (error) {
      openDialog(
        <InfoDialog title={attempt}>
          <Failure attempt={attempt} error={toError(error)} onRetry={run} />
        </InfoDialog>,
      );
    }
    setBusy(false);
    refresh();
  }
  return <Button {...button} isBlocked={isBusy || button.isBlocked} onClick={run} />;
}
