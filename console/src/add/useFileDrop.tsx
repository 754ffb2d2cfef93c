import { useLayoutEffect, useState } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { toError } from '../api/ApiError';
import { links } from '../links';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { InfoDialog, openDialog } from '../ui/Dialog';
import { choose, type Entry, fromDrop } from './files';

interface DropTarget {
  hint: string;
  take: (entries: Entry[]) => void;
}

let pageTarget: DropTarget | undefined;

/** Lets the current page take dropped files instead of Add. */
export function useDropTarget(target: DropTarget) {
  useLayoutEffect(() => {
    pageTarget = target;
    return () => {
      if (pageTarget === target) pageTarget = undefined;
    };
  }, [target]);
}

/** Opens Add with the files that are dropped anywhere. While files are over the page, returns what a drop would do. */
export function useFileDrop() {
  const { route } = useLocation();
  const [isDragging, setDragging] = useState(false);
  useLayoutEffect(() => {
    async function handle(event: DragEvent) {
      if (!mayPin.value || !event.dataTransfer?.types.includes('Files')) return;
      event.preventDefault();
      setDragging(event.type === 'dragover' || event.relatedTarget !== null);
      if (event.type !== 'drop') return;
      const target = pageTarget;
      if (!target) route(links.add());
      try {
        const entries = await fromDrop(event.dataTransfer);
        if (target) target.take(entries);
        else choose(entries);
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
  return isDragging && (pageTarget?.hint ?? text.add.dropNow);
}
