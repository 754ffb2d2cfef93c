import { signal } from '@preact/signals';
import { X } from 'lucide';
import type { ComponentChildren } from 'preact';
import { text } from '../text';
import { Button } from './Button';
import { Notice } from './Status';

const message = signal<{ content: ComponentChildren; action: ComponentChildren } | null>(null);
let timer: number | undefined;

/** Confirms an action for some seconds. A message with a button stays long enough to reach that by keyboard. */
export function notify(content: ComponentChildren, action?: ComponentChildren) {
  message.value = content ? { content, action } : null;
  clearTimeout(timer);
  // Nobody reads a hidden tab, so there the message begins again.
  if (content) timer = window.setTimeout(() => notify(document.hidden ? content : null, action), action ? 30_000 : 8000);
}

export const Toast = () => (
  <div class="toast" role="status">
    {message.value && (
      <Notice
        tone="good"
        actions={
          <>
            {message.value.action}
            <Button icon={X} kind="quiet" label={text.dismiss} onClick={() => notify(null)} />
          </>
        }
      >
        {message.value.content}
      </Notice>
    )}
  </div>
);
