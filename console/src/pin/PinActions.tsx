import { Pencil, PinOff, RotateCw, Share2 } from 'lucide';
import { useLocation } from 'preact-iso';
import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { hasContent } from '../content/contentLinks';
import { UnpinFoldersDialog } from '../folder/UnpinFoldersDialog';
import { mayPin } from '../state/cluster';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { EditDialog } from './EditDialog';
import { ShareDialog } from './ShareDialog';

export function PinActions({ pin }: { pin: Pin }) {
  const { cid, name, type, status } = pin;
  const { path } = useLocation().query;
  const isComplete = status?.copies.every((copy) => copy.state === 'PIN_COPY_STATE_PINNED');
  const copies = status?.copies.length || status?.neededCopies || 0;
  const share = (
    <Button icon={Share2} onClick={() => openDialog(<ShareDialog cid={cid} path={path} isServed={hasContent(pin)} />)}>
      {text.share.title}
    </Button>
  );
  if (!mayPin.value) return share;
  return (
    <>
      {share}
      {!isComplete && (
        <ActionButton
          icon={RotateCw}
          attempt={text.attempts.retry}
          action={() => call('PinService/RetryPin', { cid })}
          done={text.pin.retried}
        >
          {text.pin.retry}
        </ActionButton>
      )}
      {pin.editable && (
        <Button icon={Pencil} onClick={() => openDialog(<EditDialog pin={pin} />)}>
          {text.edit}
        </Button>
      )}
      {(type === 'PIN_TYPE_DATA' || type === 'PIN_TYPE_META') && (
        <Button
          icon={PinOff}
          onClick={() => openDialog(<UnpinFoldersDialog items={[{ cid, name, folder: pin.folder }]} copies={copies} />)}
        >
          {text.pin.unpin}
        </Button>
      )}
    </>
  );
}
