import { useState } from 'preact/hooks';
import { call } from '../api/client';
import type { Link } from '../api/schema';
import { date } from '../format';
import { isLoopback } from '../links';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Copyable } from '../ui/Copyable';
import { Failure } from '../ui/Failure';
import { Select } from '../ui/fields';
import { useAction } from '../ui/useAction';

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
      <Select label={words.expiry} options={words.spans} value={ttl} onChange={choose} />
      <div>
        <Button isBlocked={isBusy} onClick={run}>
          {words.create}
        </Button>
      </div>
      {error && <Failure attempt={text.attempts.share} error={error} onRetry={run} />}
      {link && (
        <div class="field" role="status">
          <Copyable value={link.url || link.path} name={words.title} />
          <small>{words.audience(date(link.expireTime ?? ''))}</small>
          {!link.url && <small>{words.noGateway}</small>}
          {link.url && isLoopback(link.url) && <small>{text.share.localOnly}</small>}
          {link.gatewayOpen && <small>{words.gatewayOpen}</small>}
          {isPublic && <small>{words.publicNetwork}</small>}
        </div>
      )}
    </div>
  );
}
