import { useLayoutEffect } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { links } from '../links';
import { mayPin } from '../state/cluster';
import { isLocked } from '../state/polling';
import { shortcuts } from '../state/preferences';
import { openDialog } from '../ui/Dialog';
import { AccountDialog } from './AccountDialog';
import { sections } from './Navigation';

export function useShortcuts() {
  const { route } = useLocation();
  useLayoutEffect(() => {
    function handle(event: KeyboardEvent) {
      const isTyping = document.querySelector('dialog[open], :is(input:not([type=checkbox]), textarea, select):focus');
      if (shortcuts.value !== 'on' || isTyping || isLocked.value || event.ctrlKey || event.metaKey || event.altKey) return;
      const section = sections.value[Number(event.key) - 1];
      if (section) route(section.href);
      else if (event.key === 'a' && mayPin.value) route(links.add());
      else if (event.key === '/') document.getElementById('search')?.focus();
      else if (event.key === '?') openDialog(<AccountDialog />);
      else return;
      event.preventDefault();
    }
    addEventListener('keydown', handle);
    return () => removeEventListener('keydown', handle);
  }, [route]);
}
