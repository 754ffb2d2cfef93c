import { useState } from 'preact/hooks';
import type { CreateKeyResponse } from '../api/schema';
import { isLoopback } from '../links';
import { peerName, settings } from '../state/cluster';
import { text } from '../text';
import { Copyable } from '../ui/Copyable';
import { InfoDialog } from '../ui/Dialog';
import { TextField } from '../ui/fields';
import { Notice } from '../ui/Status';

const quoteForShell = (value: string) => (/^[\w:/.-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`);

export function SecretDialog({ created: { key, secret, unprotectedPeers } }: { created: CreateKeyResponse }) {
  const listener = settings.value?.pinningServiceUrl ?? '';
  const [url, setUrl] = useState(listener.replace(/\/\/(0\.0\.0\.0|\[::\])/, `//${location.hostname}`));
  const hint = !listener ? text.keys.noService : isLoopback(url) ? text.keys.localService : text.keys.serviceHint;
  return (
    <InfoDialog title={text.keys.createTitle(key?.user ?? '')}>
      <Notice tone="warning">{text.keys.once}</Notice>
      <div class="field">
        <h3>{text.keys.key}</h3>
        <Copyable name={text.keys.key} value={secret} />
      </div>
      <div class="field">
        <h3>{text.keys.forKubo}</h3>
        <Copyable name={text.command} value={`ipfs pin remote service add cluster ${quoteForShell(url.trim() || 'URL')} ${secret}`} />
      </div>
      <TextField label={text.keys.service} hint={hint} value={url} onChange={setUrl} />
      {unprotectedPeers.length > 0 && <Notice tone="warning">{text.keys.unprotected(unprotectedPeers.map((id) => peerName(id)))}</Notice>}
    </InfoDialog>
  );
}
