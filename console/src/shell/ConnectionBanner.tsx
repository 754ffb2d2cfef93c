import { hasStatus } from '../api/ApiError';
import { clockWithSeconds } from '../format';
import { hasRetired, listOtherConsoles } from '../peers/peerState';
import { connectionError, peerName, peers, settings } from '../state/cluster';
import { refresh } from '../state/polling';
import { text } from '../text';
import { Failure } from '../ui/Failure';
import { Notice } from '../ui/Status';

export function ConnectionBanner() {
  const error = connectionError.value;
  if (!error || hasStatus(error, 401)) return null;
  const retired = peers.value.find(hasRetired);
  if (retired)
    return (
      <Notice tone="neutral" role="alert">
        {text.connection.retired(peerName(retired.id), listOtherConsoles())}
      </Notice>
    );
  if (!hasStatus(error, 0, 502, 503, 504)) return <Failure attempt={text.attempts.load} error={error} onRetry={refresh} />;
  const time = settings.value?.createTime;
  return (
    <Notice tone="warning" role="alert">
      {hasStatus(error, 503) ? text.connection.restarting : text.connection.lost(location.host, time && clockWithSeconds(time))}
    </Notice>
  );
}
