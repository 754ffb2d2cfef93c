import { signal } from '@preact/signals';
import { X } from 'lucide';
import type { ComponentChildren } from 'preact';
import { text } from '../text';
import { Button } from './Button';
import { Notice } from './Status';

const message = signal<ComponentChildren>(null);
let timer: number | undefined;

/** Confirms an action for some seconds. */
export function notify(content: ComponentChildren) {
  message.value = content;
  clearTimeout(timer);
  if (content) timer = window.setTimeout(() => notify(null), 8000);
}

export const Toast = () => (
  <div class="toast" role="status">
    {message.value && (
      <Notice tone="good" actions={<Button icon={X} kind="quiet" label={text.dismiss} onClick={() => notify(null)} />}>
        {message.value}
      </Notice>
    )}
  </div>
);
