import { call } from '../api/client';
import { findPeer, overview, peerName } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Notice } from '../ui/Status';
import { listOtherConsoles, removedPeer } from './peerState';

const words = text.drain;

/** A Raft member is removed. In CRDT mode a peer leaves by stopping, and would take copies again if its drain ended before that. */
function FinishDrainDialog({ peer, name }: { peer: string; name: string }) {
  const isRaft = overview.value?.consensus === 'raft';
  const isListed = findPeer(peer) !== undefined;
  const removes = isRaft && isListed;
  const isLocal = findPeer(peer)?.local;

  async function finish() {
    await call(removes ? 'PeerService/RemovePeer' : 'JobService/CancelDrain', { peer });
    if (removes) removedPeer.value = peer;
  }

  return (
    <FormDialog
      title={words.finishTitle(name)}
      attempt={text.attempts.finishDrain}
      confirm={removes ? words.remove : words.finish}
      isDangerous={removes}
      isBlocked={isListed && !isRaft}
      action={finish}
    >
      {isListed && <p>{isRaft ? words.removeMeaning : words.shutDown}</p>}
      {isLocal && <Notice tone="warning">{words.servesConsole(listOtherConsoles(), isRaft)}</Notice>}
      {!removes && !isLocal && (
        <Notice tone={isListed ? 'busy' : 'good'} role="status">
          {isListed ? words.awaitsStop : words.hasLeft}
        </Notice>
      )}
    </FormDialog>
  );
}

export const FinishDrainButton = ({ peer }: { peer: string }) => (
  <Button kind="primary" onClick={() => openDialog(<FinishDrainDialog peer={peer} name={peerName(peer)} />)}>
    {words.finish}
  </Button>
);
