import { call } from '../api/client';
import type { CreatePinRequest } from '../api/schema';
import { startBulk } from '../bulk/startBulk';
import { text } from '../text';
import { toOptions } from './draft';
import { draft, followForm, pastedList, tidyForm } from './form';
import { formatPinList, withOptions } from './pinList';

const isPath = ({ cid }: { cid: string }) => cid.includes('/');

/** Pins the items of the pasted list, and leaves those in the form that were not pinned. `onPinned` runs once all are. */
export function pinPasted(requests: CreatePinRequest[], onPinned: (cids: string[]) => void) {
  let own = pastedList.value;
  const isInForm = () => pastedList.value === own;
  const readOptions = followForm(isInForm, () => toOptions(draft.value));
  // The search for a path can take a minute, so the CIDs go first, and only a batch of paths is broken off by Cancel.
  const items = requests.map((request) => ({ cid: request.cid, name: request.options?.name, request }));
  startBulk(
    {
      kind: 'pin',
      title: text.add.pinning,
      attempt: text.attempts.pin,
      groupOf: isPath,
      send(part, signal) {
        const options = readOptions();
        const batch = { requests: part.map(({ request }) => withOptions(request, options)) };
        return call('PinService/BatchCreatePins', batch, part.some(isPath) ? signal : undefined);
      },
      describe: (done) => text.add.pinned(done.length),
      onEnd({ done, failed, rest }) {
        if (!isInForm()) return;
        own = formatPinList([...failed, ...rest].map(({ request }) => request));
        pastedList.value = own;
        tidyForm();
        if (!own) onPinned(done.map(({ result }) => result.cid));
      },
    },
    [...items.filter((item) => !isPath(item)), ...items.filter(isPath)],
  );
}
