import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { text } from '../text';
import { Button } from './Button';
import { closeDialog, currentDialog, Dialog } from './Dialog';
import { Failure } from './Failure';
import { useAction } from './useAction';

/** The result of an action whose dialog shows something new, and asks again. */
export const STAY_OPEN = Symbol();

interface Props {
  title: ComponentChildren;
  children: ComponentChildren;
  attempt: string;
  confirm: string;
  isDangerous?: boolean;
  isBlocked?: boolean;
  action: () => Promise<unknown>;
  /** Ends a running action early. */
  onStop?: () => void;
}

/** Asks before a change, and stays open until it has succeeded or failed. */
export function FormDialog({ title, children, attempt, confirm, isDangerous, isBlocked, action, onStop }: Props) {
  const form = useRef<HTMLFormElement>(null);
  // A retry must pass the same checks as the button does.
  const retry = () => isBlocked || form.current?.requestSubmit();
  const { run, isBusy, error } = useAction(async () => {
    const own = currentDialog.value;
    if ((await action()) !== STAY_OPEN && currentDialog.value === own) closeDialog();
  }, attempt);
  return (
    <Dialog title={title} isRequired={isBusy}>
      <form ref={form} class="stack" onSubmit={run}>
        {children}
        {error && <Failure attempt={attempt} error={error} onRetry={retry} />}
        <div class="row end">
          {isBusy && onStop ? (
            <Button onClick={onStop}>{text.stop}</Button>
          ) : (
            <Button isBlocked={isBusy} onClick={closeDialog}>
              {text.cancel}
            </Button>
          )}
          <Button kind={isDangerous ? 'danger' : 'primary'} isBlocked={isBusy || isBlocked}>
            {confirm}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}
