import { signal } from '@preact/signals';
import { type Draft, EMPTY_DRAFT } from './draft';
import { chosenEntries } from './files';

// The form of Add lives outside its page, because work that was started from it reads and clears it later.
export const draft = signal(EMPTY_DRAFT);
export const pastedList = signal('');

export function changeDraft(changed: Partial<Draft>) {
  draft.value = { ...draft.value, ...changed };
}

let isOpen = false;

/** Forgets the options of a closed form that has no content left, so that they do not apply to the next. */
export function tidyForm() {
  if (!isOpen && chosenEntries.value.length === 0 && !pastedList.value.trim()) draft.value = EMPTY_DRAFT;
}

/** Notes that the page shows the form, and returns the function that notes the end of that. */
export function openForm() {
  isOpen = true;
  return () => {
    isOpen = false;
    tidyForm();
  };
}

/** Returns a reader for the values of a work. It follows the form while that still has the work's content, so a retry gets corrections. */
export function followForm<T>(hasContent: () => boolean, read: () => T) {
  let last = read();
  return () => {
    if (hasContent()) last = read();
    return last;
  };
}
