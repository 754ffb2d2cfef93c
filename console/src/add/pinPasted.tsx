import type { Answered } from '../api/batches';
import { call } from '../api/client';
import type { CreatePinRequest } from '../api/schema';
import { startBulk } from '../bulk/startBulk';
import { shortId } from '../format';
import { text } from '../text';
import { toOptions } from './draft';
import { type AddedPin, ExistingPins } from './existing';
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
  const asked = new Map<CreatePinRequest, Pick<AddedPin, 'name' | 'expires'>>();
  const toAdded = ({ request, result: { cid, existing } }: Answered<(typeof items)[number]>): AddedPin => {
    const { name, expires = false } = asked.get(request) ?? {};
    return { cid, existing, expires, name: name || existing?.name || shortId(cid) };
  };
  startBulk(
    {
      kind: 'pin',
      title: text.add.pinning,
      attempt: text.attempts.pin,
      groupOf: isPath,
      send(part, signal) {
        const options = readOptions();
        const requests = part.map(({ request }) => {
          const joined = withOptions(request, options);
          asked.set(request, { name: joined.options.name, expires: joined.options.expireTime !== undefined });
          return joined;
        });
        return call('PinService/BatchCreatePins', { requests }, part.some(isPath) ? signal : undefined);
      },
      describe(done) {
        const count = done.filter(({ result }) => !result.existing).length;
        return count > 0 && text.add.pinned(count);
      },
      remark: (done) => done.some(({ result }) => result.existing) && <ExistingPins pins={done.map(toAdded)} />,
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
