import { RefreshCw } from 'lucide';
import { useState } from 'preact/hooks';
import type { PinStatus, PublicCheckState, PublicHolder, PublicVerdict } from '../api/schema';
import { seesCluster } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Loaded } from '../ui/Loaded';
import { Card } from '../ui/layout';
import { Notice, Status, type Tone } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { PeerLink } from '../ui/values';

const words = text.publicAccess;

const VERDICTS: Record<PublicVerdict, [Tone, string]> = {
  PUBLIC_VERDICT_YES: ['good', words.verdicts.yes],
  PUBLIC_VERDICT_PARTLY: ['warning', words.verdicts.partly],
  PUBLIC_VERDICT_NO: ['bad', words.verdicts.no],
  PUBLIC_VERDICT_PRIVATE: ['neutral', words.verdicts.private],
  PUBLIC_VERDICT_UNKNOWN: ['neutral', words.verdicts.unknown],
  PUBLIC_VERDICT_UNSPECIFIED: ['neutral', words.verdicts.unknown],
};

const TONES: Record<PublicCheckState, Tone> = {
  PUBLIC_CHECK_STATE_GOOD: 'good',
  PUBLIC_CHECK_STATE_WARNING: 'warning',
  PUBLIC_CHECK_STATE_FAILED: 'bad',
  PUBLIC_CHECK_STATE_UNKNOWN: 'neutral',
  PUBLIC_CHECK_STATE_UNSPECIFIED: 'neutral',
};

function Holder({ holder: { peer, verdict, findings } }: { holder: PublicHolder }) {
  const [tone, word] = VERDICTS[verdict];
  return (
    <li>
      <div class="row">
        <PeerLink {...peer} />
        <Status tone={tone}>{word}</Status>
      </div>
      <ul class="checks">
        {findings.map(({ check, state, message, cure }) => (
          <li key={check}>
            <Status tone={TONES[state]}>
              <UserText>{message}</UserText>
              {cure && (
                <small>
                  <UserText>{cure}</UserText>
                </small>
              )}
            </Status>
          </li>
        ))}
      </ul>
    </li>
  );
}

function Result({ cid }: { cid: string }) {
  const query = useCall('PublicAccessService/CheckPublicAccess', { cid });
  if (!query.data && !query.error) return <Notice tone="busy">{words.checking}</Notice>;
  return (
    <Loaded query={query}>
      {({ verdict, summary, holders }) => (
        <>
          <Notice tone={VERDICTS[verdict][0]}>{verdict === 'PUBLIC_VERDICT_PRIVATE' ? words.privateNetwork : summary}</Notice>
          <details class="public-holders" open={verdict === 'PUBLIC_VERDICT_NO' || verdict === 'PUBLIC_VERDICT_PARTLY'}>
            <summary>{words.details}</summary>
            <ul>
              {holders.map((holder) => (
                <Holder key={holder.peer?.id} holder={holder} />
              ))}
            </ul>
          </details>
        </>
      )}
    </Loaded>
  );
}

/** Shows whether others can fetch a pin. It checks again when the number of copies changes, and never forces a search. */
export function PublicAccessCard({ status: { cid, goodCopies } }: { status: PinStatus }) {
  const [round, setRound] = useState(0);
  if (!seesCluster.value || goodCopies === 0) return null;
  const again = (
    <Button kind="quiet" icon={RefreshCw} onClick={() => setRound(round + 1)}>
      {words.again}
    </Button>
  );
  return (
    <Card title={words.title} actions={again}>
      <Result key={`${goodCopies} ${round}`} cid={cid} />
    </Card>
  );
}
