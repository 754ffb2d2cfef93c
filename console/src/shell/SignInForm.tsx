import { useState } from 'preact/hooks';
import { ApiError, hasStatus } from '../api/ApiError';
import { send } from '../api/client';
import { signIn } from '../api/session';
import { text } from '../text';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { PasswordField, Segments, TextField } from '../ui/fields';
import { Notice } from '../ui/Status';
import { useAction } from '../ui/useAction';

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

export function SignInForm() {
  const [way, setWay] = useState('password');
  return (
    <div class="stack">
      <Segments label={text.signIn.way} options={text.signIn.ways} value={way} onChange={setWay} />
      <Credentials key={way} isKey={way === 'key'} />
    </div>
  );
}

function Credentials({ isKey }: { isKey: boolean }) {
  const [user, setUser] = useState('');
  const [secret, setSecret] = useState('');
  const { run, isBusy, error } = useAction(async () => signIn(await (isKey ? checkKey(secret.trim()) : requestToken(user, secret))));
  return (
    <form class="stack" onSubmit={run}>
      {!isKey && <TextField label={text.signIn.user} autocomplete="username" required value={user} onChange={setUser} />}
      <PasswordField label={isKey ? text.signIn.key : text.signIn.password} value={secret} onChange={setSecret} />
      {hasStatus(error, 401) ? (
        <Notice tone="bad" role="alert">
          {isKey ? text.signIn.wrongKey : text.signIn.wrongPassword}
        </Notice>
      ) : (
        error && <Failure attempt={text.attempts.signIn} error={error} onRetry={run} />
      )}
      {!isSecureContext && <small>{text.signIn.plain}</small>}
      <Button kind="primary" isBlocked={isBusy}>
        {text.signIn.title}
      </Button>
    </form>
  );
}
