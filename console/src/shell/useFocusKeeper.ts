import { useLayoutEffect } from 'preact/hooks';

/** Moves the focus to the page's heading when the focused control disappears, as Unpin does. The browser would drop the focus. */
export function useFocusKeeper() {
  useLayoutEffect(() => {
    let focused: Node | undefined;
    const stop = new AbortController();
    const remember = ({ type, target }: Event) => {
      focused = type === 'focusin' ? (target as Node) : undefined;
    };
    // A click on plain text takes the focus away on purpose.
    for (const name of ['focusin', 'pointerdown']) addEventListener(name, remember, { signal: stop.signal });
    const removals = new MutationObserver(() => {
      const isLost = focused && !focused.isConnected && document.activeElement === document.body;
      if (isLost) document.querySelector<HTMLElement>('main h1')?.focus({ preventScroll: true });
    });
    removals.observe(document.body, { childList: true, subtree: true });
    return () => {
      stop.abort();
      removals.disconnect();
    };
  }, []);
}
