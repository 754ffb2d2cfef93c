import { Pencil, PinOff, RotateCw, Share2 } from 'lucide';
import { useState } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { call } from '../api/client';
import type { Pin } from '../api/schema';
import { hasContent } from '../content/contentLinks';
import { shortId } from '../format';
import { UndoButton } from '../removed/UndoButton';
import { mayPin, seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { ActionButton } from '../ui/ActionButton';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { FormDialog } from '../ui/FormDialog';
import { Checkbox } from '../ui/fields';
import { Notice } from '../ui/Status';
import { notify } from '../ui/Toast';
import { EditDialog } from './EditDialog';
import { ShareDialog } from './ShareDialog';

function UnpinDialog({ pin }: { pin: Pin }) {
  const { cid, status, owners } = pin;
  const name = pin.name.trim() ? pin.name : shortId(cid);
  const [force, setForce] = useState(false);
  // The unpin of a user with the role pin removes only that user's own pin, so it cannot affect a site.
  const sites = useCall('SiteService/ListSites', seesCluster.value && {}).data?.sites ?? [];
  const serving = sites.filter(({ served }) => served?.cid === cid).map((site) => site.name);

  async function unpin() {
    await call('PinService/DeletePin', { cid, force });
    notify(text.pin.unpinned(name.slice(0, 200)), <UndoButton cids={[cid]} known={new Map([[cid, pin]])} />);
  }

  return (
    <FormDialog
      isDangerous
      isBlocked={serving.length > 0 && !force}
      title={text.pin.unpinTitle(name)}
      attempt={text.attempts.unpin}
      confirm={text.pin.unpin}
      action={unpin}
    >
      <p>{text.pin.unpinMeaning(status?.copies.length || status?.neededCopies || 0)}</p>
      {seesCluster.value && owners.length > 0 && <Notice tone="warning">{text.pin.ownersLose(owners)}</Notice>}
      {serving.length > 0 && (
        <>
          <Notice tone="warning">{text.pin.siteServes(serving)}</Notice>
          <Checkbox label={text.pin.unpinServed} value={force} onChange={setForce} />
        </>
      )}
    </FormDialog>
  );
}

export function PinActions({ pin }: { pin: Pin }) {
  const { cid, type, status } = pin;
  const { path } = useLocation().query;
  const isComplete = status?.copies.every((copy) => copy.state === 'PIN_COPY_STATE_PINNED');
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
      {type === 'PIN_TYPE_DATA' && (
        <Button icon={Pencil} onClick={() => openDialog(<EditDialog pin={pin} />)}>
          {text.edit}
        </Button>
      )}
      {(type === 'PIN_TYPE_DATA' || type === 'PIN_TYPE_META') && (
        <Button icon={PinOff} onClick={() => openDialog(<UnpinDialog pin={pin} />)}>
          {text.pin.unpin}
        </Button>
      )}
    </>
  );
}
