import { type Item, toBatch } from '../api/batches';
import { call } from '../api/client';
import { text } from '../text';
import { startBulk } from './startBulk';

const words = text.bulk.retry;

export const retryPins = (items: Item[]) =>
  startBulk(
    {
      title: words.running,
      attempt: text.attempts.retry,
      send: (part) => call('PinService/BatchRetryPins', { cids: toBatch(part).cids }),
      describe: (done) => words.done(done.length),
      skipsMissing: true,
    },
    items,
  );
