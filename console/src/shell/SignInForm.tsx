import { useState } from 'preact/hooks';
import { ApiError, hasStatus } from '../api/ApiError';
import { send } from '../api/client';
import { signIn } from '../api/session';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Copyable } from '../ui/Copyable';
import { Failure } from '../ui/Failure';
import { PasswordField, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { useAction } from '../ui/useAction';

const KEY_PREFIX = 'cmk_';

const sendWith = (Authorization: string, method: string, path: string) =>
  send(path, { method, headers: { Authorization }, signal: AbortSignal.timeout(60_000) });

async function requestToken(user: string, password: string): Promise<string> {
  const pair = btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)));
  return (await (await sendWith(`Basic ${pair}`, 'POST', '/token?expires-in=12h')).json()).token;
}

async function checkKey(key: string) {
  // fetch would reject other characters as it does a lost connection.
  if (!/^[!-~]+$/.test(key)) throw new ApiError(401, text.signIn.wrongKey);
  await sendWith(`Bearer ${key}`, 'GET', '/api/v1/caller');
  return key;
}

/** Returns the token for a password or a key. A password may look like a key, so with a user name it is tried as both. */
async function authenticate(user: string, secret: string) {
  if (user && !secret.trim().startsWith(KEY_PREFIX)) return requestToken(user, secret);
  try {
    return await checkKey(secret.trim());
  } catch (error) {
    if (user && hasStatus(error, 401)) return requestToken(user, secret);
    throw error;
  }
}

export function SignInForm() {
  const [user, setUser] = useState('');
  const [secret, setSecret] = useState('');
  const [rejection, setRejection] = useState('');
  const { run, isBusy, error } = useAction(async () => {
    const words = text.signIn;
    setRejection(secret.trim().startsWith(KEY_PREFIX) ? words.wrongKey : user ? words.wrongPassword : words.missingUser);
    signIn(await authenticate(user, secret));
  });
  return (
    <form class="stack" onSubmit={run}>
      <TextField label={text.signIn.user} hint={text.signIn.userHint} autocomplete="username" value={user} onChange={setUser} />
      <PasswordField label={text.signIn.secret} value={secret} onChange={setSecret} />
      {hasStatus(error, 401) ? (
        <Notice tone="bad" role="alert">
          {rejection}
        </Notice>
      ) : (
        error && <Failure attempt={text.attempts.signIn} error={error} onRetry={run} />
      )}
      {!isSecureContext && <small>{text.signIn.plain}</small>}
      <Button kind="primary" isBlocked={isBusy}>
        {text.signIn.title}
      </Button>
      <details>
        <summary>{text.signIn.lost}</summary>
        <div class="stack">
          <p>{text.signIn.recovery[0]}</p>
          <Copyable name={text.signIn.setting} value={'"basic_auth_credentials": { "NAME": "PASSWORD" }'} />
          <p>{text.signIn.recovery[1]}</p>
        </div>
      </details>
    </form>
  );
}
