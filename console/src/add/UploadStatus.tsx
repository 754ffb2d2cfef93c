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
import { type Upload, upload } from './upload';

function describeProgress({ read, sent, size, sendTime }: Upload) {
  if (sendTime === undefined || sent === 0) return text.add.preparing(read);
  const seconds = (performance.now() - sendTime) / 1000;
  return sent === 1 ? text.add.storing : text.add.sending(sent, (sent * size) / seconds, seconds / sent - seconds);
}

export function UploadStatus() {
  if (!upload.value) return null;
  const { name, cid, error, sent, cancel, retry } = upload.value;
  if (cid) {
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
  if (hasStatus(error, 0))
    return (
      <Notice tone="bad" role="alert" actions={<Button onClick={retry}>{text.tryAgain}</Button>}>
        {sent < 1 ? text.add.brokeOff(name, sent) : text.add.unconfirmed(name)}
      </Notice>
    );
  if (error) return <Failure attempt={text.attempts.upload} error={error} onRetry={retry} />;
  return (
    <Notice tone="busy" actions={sent < 1 && <Button onClick={cancel}>{text.cancel}</Button>}>
      <b>
        <UserText>{name}</UserText>
      </b>
      <div class="gauge">
        <Bar fraction={sent} />
        {describeProgress(upload.value)}
      </div>
    </Notice>
  );
}
