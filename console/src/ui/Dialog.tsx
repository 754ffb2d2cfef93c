import { signal } from '@preact/signals';
import { type ComponentChildren, cloneElement, type VNode } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { isLocked } from '../state/polling';
import { text } from '../text';
import { Button } from './Button';

/** The open dialog. It lives outside the pages, whose rows come and go. */
export const currentDialog = signal<VNode | null>(null);
export const openDialog = (dialog: VNode) => {
  currentDialog.value = dialog;
};
export const closeDialog = () => {
  currentDialog.value = null;
};

/** Completes when the open dialog, if there is one, has been closed or replaced. */
export const whenDialogEnds = () =>
  new Promise<void>((resolve) => {
    const open = currentDialog.peek();
    if (!open) return resolve();
    const stop = currentDialog.subscribe((dialog) => {
      if (dialog === open) return;
      stop();
      resolve();
    });
  });

let queued: VNode | undefined;

/** Opens a dialog about dropped files, which would be lost with it. So it waits for its turn, and outlasts a change of the page. */
export async function queueDialog(dialog: VNode, signal?: AbortSignal) {
  while (currentDialog.peek()) await whenDialogEnds();
  signal?.throwIfAborted();
  // The key keeps it from inheriting the fields of the dialog before it.
  queued = cloneElement(dialog, { key: {} });
  openDialog(queued);
}

export function closePageDialog() {
  if (currentDialog.peek() !== queued) closeDialog();
}

export const DialogHost = () => currentDialog.value;

interface Props {
  title: ComponentChildren;
  children: ComponentChildren;
}

export function Dialog({ title, children, isRequired }: Props & { isRequired?: boolean }) {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    // The dialog makes way for the sign-in form, and returns with what was typed.
    if (!dialog || isLocked.value) return;
    dialog.showModal();
    return () => {
      dialog.onclose = null;
      // Gives the focus back to the button that opened it.
      dialog.close();
    };
  }, [isLocked.value]);
  useLayoutEffect(() => {
    const dialog = element.current;
    if (dialog && !isLocked.value) dialog.onclose = () => dialog.open || (isRequired ? dialog.showModal() : closeDialog());
  }, [isRequired, isLocked.value]);
  return (
    <dialog ref={element} aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {children}
    </dialog>
  );
}

export const InfoDialog = ({ title, children }: Props) => (
  <Dialog title={title}>
    <div class="stack">
      {children}
      <div class="row end closing">
        <Button onClick={closeDialog}>{text.close}</Button>
      </div>
    </div>
  </Dialog>
);
