import { useState } from 'preact/hooks';
import { call } from '../api/client';
import type { Link } from '../api/schema';
import { date } from '../format';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { Select } from '../ui/fields';
import { useAction } from '../ui/useAction';
import { LinkLine } from './LinkLine';
import { GatewayReach } from './MissingStep';

const words = text.share.signed;

/** Creates a link that expires, and says what else can reach the same content. */
export function SignedLink({ cid, path, isPublic }: { cid: string; path: string; isPublic?: boolean }) {
  const [ttl, setTtl] = useState('86400s');
  const [link, setLink] = useState<Link>();
  const { run, isBusy, error } = useAction(async () => setLink(await call('LinkService/CreateLink', { cid, path, ttl })));
  function choose(value: string) {
    setTtl(value);
    setLink(undefined);
  }
  return (
    <div class="field">
      <h3>{words.title}</h3>
      <div class="row">
        <Select hidesLabel label={words.expiry} options={words.spans} value={ttl} onChange={choose} />
        <Button kind="primary" isBlocked={isBusy} onClick={run}>
          {words.create}
        </Button>
      </div>
      {error && <Failure attempt={text.attempts.share} error={error} onRetry={run} />}
      {link && (
        <div class="field" role="status">
          <LinkLine href={link.url || link.path} name={words.title} />
          <small>{words.audience(date(link.expireTime ?? ''))}</small>
          {link.endsWithPin && <small>{words.endsWithPin}</small>}
          <GatewayReach href={link.url} />
          {!link.url && <small>{words.otherGateway}</small>}
          {link.gatewayOpen && <small>{words.gatewayOpen}</small>}
          {isPublic && <small>{words.publicNetwork}</small>}
        </div>
      )}
    </div>
  );
}
