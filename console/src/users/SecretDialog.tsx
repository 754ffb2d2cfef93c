import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { CreateKeyResponse } from '../api/schema';
import { signIn } from '../api/session';
import { isLoopback } from '../links';
import { peerName, settings } from '../state/cluster';
import { isLocked } from '../state/polling';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Copyable } from '../ui/Copyable';
import { Dialog } from '../ui/Dialog';
import { Checkbox, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';

const quoteForShell = (value: string) => (/^[\w:/.-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`);

function Secret({ secret, unprotectedPeers }: CreateKeyResponse) {
  const listener = settings.value?.pinningServiceUrl ?? '';
  const [url, setUrl] = useState(listener.replace(/\/\/(0\.0\.0\.0|\[::\])/, `//${location.hostname}`));
  const hint = !listener ? text.keys.noService : isLoopback(url) ? text.keys.localService : text.keys.serviceHint;
  return (
    <>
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
    </>
  );
}

const titleOf = ({ key }: CreateKeyResponse) => text.keys.createTitle(key?.user ?? '');

type NewKey = CreateKeyResponse & { isOwn: boolean };

/** A key of which this page has the only copy. Its dialog outlasts Escape and Back, unlike the others. */
const unstored = signal<NewKey | undefined>(undefined);

/** Shows a new key. If it is the caller's own from now on, the console signs in with it and asks whether it is stored. */
export function showSecret(created: CreateKeyResponse, isOwn: boolean) {
  unstored.value = { ...created, isOwn };
  if (isOwn) signIn(created.secret);
}

function StoreDialog({ isOwn, ...created }: NewKey) {
  const [isStored, setStored] = useState(false);
  useEffect(() => {
    const warn = (event: Event) => isLocked.value || event.preventDefault();
    addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, []);
  const close = () => {
    unstored.value = undefined;
  };
  return (
    <Dialog title={titleOf(created)} isRequired>
      <div class="stack">
        <Secret {...created} />
        {isOwn && (
          <div>
            <Checkbox label={text.keys.stored} value={isStored} onChange={setStored} />
            <p class="muted">{text.keys.needed}</p>
          </div>
        )}
        <div class="row end closing">
          <Button isBlocked={isOwn && !isStored} onClick={close}>
            {text.close}
          </Button>
        </div>
      </div>
    </Dialog>
  );
}

export const SecretDialog = () => (unstored.value ? <StoreDialog {...unstored.value} /> : null);
