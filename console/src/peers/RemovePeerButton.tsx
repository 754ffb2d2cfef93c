import { call } from '../api/client';
import { peerName } from '../state/cluster';
import { text } from '../text';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';

const words = text.drain;

const RemovePeerDialog = ({ peer, name }: { peer: string; name: string }) => (
  <FormDialog
    isDangerous
    title={words.finishTitle(name)}
    attempt={text.attempts.finishDrain}
    confirm={words.remove}
    action={() => call('PeerService/RemovePeer', { peer })}
  >
    <p>{words.dismissMeaning}</p>
  </FormDialog>
);

/** Dismisses a Raft member that is gone for good. It would otherwise count towards the majority, even when it is drained. */
export const RemovePeerButton = ({ peer }: { peer: string }) => (
  <Button onClick={() => openDialog(<RemovePeerDialog peer={peer} name={peerName(peer)} />)}>{words.remove}</Button>
);
