import { Check, Copy } from 'lucide';
import { useEffect, useState } from 'preact/hooks';
import { text } from '../text';
import { Button } from './Button';

/** Copies without navigator.clipboard, which plain HTTP beyond loopback lacks. */
function copyByCommand(value: string) {
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData('text/plain', value);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  return isCopied;
}

const select = (field: HTMLTextAreaElement | null) => {
  field?.focus();
  field?.select();
};

interface Props {
  value: () => string;
  label: string;
  showsLabel?: boolean;
  /** The text on the button, where that is shorter than its label. */
  caption?: string;
}

export function CopyButton({ value, label, showsLabel, caption = showsLabel ? label : undefined }: Props) {
  const [state, setState] = useState<'idle' | 'copied' | 'manual'>('idle');
  useEffect(() => {
    if (state !== 'copied') return;
    const timer = setTimeout(() => setState('idle'), 2000);
    return () => clearTimeout(timer);
  }, [state]);

  async function copy() {
    try {
      await navigator.clipboard.writeText(value());
      setState('copied');
    } catch {
      setState(copyByCommand(value()) ? 'copied' : 'manual');
    }
  }

  if (state === 'manual') return <textarea readOnly ref={select} aria-label={label} value={value()} onBlur={() => setState('idle')} />;
  return (
    <>
      <Button icon={state === 'copied' ? Check : Copy} kind={caption ? undefined : 'quiet'} label={label} onClick={copy}>
        {caption}
      </Button>
      <span class="unseen" aria-live="polite">
        {state === 'copied' && text.copied}
      </span>
    </>
  );
}
