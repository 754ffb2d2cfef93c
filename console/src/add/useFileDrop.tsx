import { useLayoutEffect, useState } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { toError } from '../api/ApiError';
import { links } from '../links';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { InfoDialog, openDialog } from '../ui/Dialog';
import { chosenEntries, fromDrop } from './files';

/** Opens Add with the files that are dropped anywhere. Returns whether files are over the page. */
export function useFileDrop() {
  const { route } = useLocation();
  const [isDragging, setDragging] = useState(false);
  useLayoutEffect(() => {
    async function handle(event: DragEvent) {
      if (!mayPin.value || !event.dataTransfer?.types.includes('Files')) return;
      event.preventDefault();
      setDragging(event.type === 'dragover' || event.relatedTarget !== null);
      if (event.type !== 'drop') return;
      route(links.add());
      try {
        chosenEntries.value = await fromDrop(event.dataTransfer);
      } catch (error) {
        openDialog(
          <InfoDialog title={text.add.title}>
            <p>{text.failed(text.attempts.read, toError(error).message)}</p>
          </InfoDialog>,
        );
      }
    }
    const stop = new AbortController();
    for (const name of ['dragover', 'dragleave', 'drop'] as const) addEventListener(name, handle, { signal: stop.signal });
    return () => stop.abort();
  }, [route]);
  return isDragging;
}
