import { Trash2 } from 'lucide';
import { hasStatus, toError } from '../api/ApiError';
import type { Item } from '../api/batches';
import { call } from '../api/client';
import type { BatchPinsResponse, PeerPurge } from '../api/schema';
import { BulkDialog } from '../bulk/BulkDialog';
import { ItemList, ItemNotice } from '../bulk/ItemList';
import { startBulk } from '../bulk/startBulk';
import { mayManage, peerName } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import type { Removal } from './removals';

const words = text.purge;

const describeFailure = ({ peer, error, errorCause }: PeerPurge) =>
  errorCause === 'PEER_UNREACHABLE' ? words.offline(peerName(peer)) : words.unconfirmed(peerName(peer), error);

/** Returns the reason why the content may still be stored, or an empty text if every peer has confirmed the purge. */
async function purge(cid: string) {
  try {
    const { peers } = await call('RemovedPinService/PurgePin', { cid });
    const failures = peers.filter(({ error }) => error).map(describeFailure);
    return failures.join(' ');
  } catch (error) {
    // This pin was restored meanwhile, which must not stop the others.
    if (hasStatus(error, 400)) return toError(error).message;
    throw error;
  }
}

/** The API purges one pin at a time, so each pin is a batch of its own. */
async function send([item]: Item[]) {
  const message = item && (await purge(item.cid));
  return { results: [message ? { error: { message, reason: '' } } : {}] } as BatchPinsResponse;
}

const startPurge = (items: Item[]) =>
  startBulk(
    { title: words.running, attempt: text.attempts.purge, send, groupOf: ({ cid }) => cid, describe: (done) => words.done(done.length) },
    items,
  );

function PurgeDialog({ removals }: { removals: Removal[] }) {
  const select = (isKept: boolean) =>
    removals.filter(({ stillPinned }) => stillPinned === isKept).map(({ pin: { cid, name } }) => ({ cid, name }));
  const items = select(false);
  return (
    <BulkDialog
      isDangerous
      title={words.question(items.length)}
      attempt={text.attempts.purge}
      confirm={words.start}
      start={items.length > 0 && (() => startPurge(items))}
    >
      <p>{words.meaning}</p>
      <ItemList items={items} />
      <ItemNotice tone="neutral" items={select(true)} says={words.stillPinned} />
    </BulkDialog>
  );
}

export const PurgeButton = ({ removals }: { removals: Removal[] }) =>
  mayManage.value ? (
    <Button icon={Trash2} isBlocked={removals.length === 0} onClick={() => openDialog(<PurgeDialog removals={removals} />)}>
      {words.start}
    </Button>
  ) : null;
