import { ChevronLeft, ChevronRight } from 'lucide';
import { useEffect, useMemo } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { shortcuts } from '../state/preferences';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { isImage, type Listed, type Place, parentOf } from './entries';
import { useListing } from './Listing';

/** Leads to the other pictures of a directory. They share one entry of the history, so that Back returns to the directory. */
export function Neighbours({ place, path }: { place: Place; path: string }) {
  const { route } = useLocation();
  const listing = useListing(place.cid, parentOf(path));
  const { entries, isWhole, error } = listing.state.value;
  const images = useMemo(() => entries.filter(isImage), [entries]);
  const index = images.findIndex((image) => image.path === path);
  const [previous, next] = index < 0 ? [] : [images[index - 1], images[index + 1]];
  const show = (image?: Listed) => image && route(place.linkTo(image.path), true);
  useEffect(() => {
    if (!next && !error) void listing.extend();
  }, [next, entries]);
  useEffect(() => {
    function handle({ key, altKey, ctrlKey, metaKey, shiftKey }: KeyboardEvent) {
      const isTyping = document.querySelector('dialog[open], :is(input, textarea, select):focus');
      if (shortcuts.value !== 'on' || isTyping || altKey || ctrlKey || metaKey || shiftKey) return;
      show({ ArrowLeft: previous, ArrowRight: next }[key]);
    }
    addEventListener('keydown', handle);
    return () => removeEventListener('keydown', handle);
  });

  if (error) return <Failure attempt={text.attempts.load} error={error} onRetry={listing.extend} />;
  if (isWhole && images.length < 2) return null;
  return (
    <div class="toolbar row apart neighbours">
      <Button icon={ChevronLeft} label={text.content.previousImage} isBlocked={!previous} onClick={() => show(previous)} />
      {index >= 0 && <small>{text.content.position(index + 1, images.length, isWhole)}</small>}
      <Button icon={ChevronRight} label={text.content.nextImage} isBlocked={!next} onClick={() => show(next)} />
    </div>
  );
}
