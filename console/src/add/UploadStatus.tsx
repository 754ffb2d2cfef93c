import { hasStatus } from '../api/ApiError';
import { links } from '../links';
import { ShareDialog } from '../pin/ShareDialog';
import { text } from '../text';
import { Bar } from '../ui/Bar';
import { Button } from '../ui/Button';
import { openDialog } from '../ui/Dialog';
import { Failure } from '../ui/Failure';
import { Notice } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { PinLink } from '../ui/values';
import { type AddedPin, type Upload, upload } from './upload';

const MAX_LISTED = 10;

function describeProgress({ read, sent, size, sendTime }: Upload) {
  if (sendTime === undefined || sent === 0) return text.add.preparing(read);
  const seconds = (performance.now() - sendTime) / 1000;
  return sent === 1 ? text.add.storing : text.add.sending(sent, (sent * size) / seconds, seconds / sent - seconds);
}

function Added({ name, cid }: AddedPin) {
  const actions = (
    <>
      <a class="button" href={links.pin(cid)}>
        {text.add.showPin}
      </a>
      <Button onClick={() => openDialog(<ShareDialog cid={cid} />)}>{text.share.title}</Button>
    </>
  );
  return (
    <Notice tone="good" role="alert" actions={actions}>
      <p>
        <b>{text.add.added(name)}</b>
      </p>
      <code>{cid}</code>
    </Notice>
  );
}

function AddedSeveral({ added }: { added: AddedPin[] }) {
  // Files with the same content are one pin, which keeps the name that was uploaded first.
  const pins = [...new Map(added.toReversed().map((pin) => [pin.cid, pin])).values()].reverse();
  const actions = (
    <a class="button" href={links.pins()}>
      {text.add.showPins}
    </a>
  );
  return (
    <Notice tone="good" role="alert" actions={actions}>
      <p>
        <b>{text.add.pinned(pins.length)}</b> {pins.length < added.length && text.add.shared}
      </p>
      <ul class="added">
        {pins.slice(0, MAX_LISTED).map((pin) => (
          <li key={pin.cid}>
            <PinLink {...pin} />
          </li>
        ))}
        {pins.length > MAX_LISTED && <li>{text.add.more(pins.length - MAX_LISTED)}</li>}
      </ul>
    </Notice>
  );
}

function Interruption({ name, sent, retry, error }: Upload & { error: Error }) {
  if (!hasStatus(error, 0)) return <Failure attempt={text.attempts.upload} error={error} onRetry={retry} />;
  return (
    <Notice tone="bad" role="alert" actions={<Button onClick={retry}>{text.tryAgain}</Button>}>
      {sent < 1 ? text.add.brokeOff(name, sent) : text.add.unconfirmed(name)}
    </Notice>
  );
}

export function UploadStatus() {
  if (!upload.value) return null;
  const { name, count, added, isDone, error, sent, cancel } = upload.value;
  if (isDone) return count === 1 && added[0] ? <Added {...added[0]} /> : <AddedSeveral added={added} />;
  if (error)
    return (
      <>
        <Interruption {...upload.value} error={error} />
        {added.length > 0 && <Notice tone="neutral">{text.add.continues(added.length, count, name)}</Notice>}
      </>
    );
  return (
    <Notice tone="busy" actions={(sent < 1 || added.length + 1 < count) && <Button onClick={cancel}>{text.cancel}</Button>}>
      <b>
        <UserText>{name}</UserText>
      </b>{' '}
      {count > 1 && <small>{text.of(added.length + 1, count)}</small>}
      <div class="gauge">
        <Bar fraction={(added.length + sent) / count} />
        {describeProgress(upload.value)}
      </div>
    </Notice>
  );
}
