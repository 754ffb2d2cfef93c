import { batch, signal } from '@preact/signals';

type Message = { type: 'request' } | { type: 'token'; token: string; session: string };

// A tab that shows another site gets no message. So the ID of the session is in the local storage, from which signing out removes it, and
// each tab compares it with its own whenever it returns.
let session = sessionStorage.getItem('session');
const hasEnded = () => session !== null && session !== localStorage.getItem('session');
if (hasEnded()) {
  session = null;
  sessionStorage.clear();
}
if (session === null) sessionStorage.removeItem('token');

// Not a cookie: every other port of this host would receive it.
export const token = signal(sessionStorage.getItem('token'));
export const needsSignIn = signal(false);

const tabs = new BroadcastChannel('session');
const broadcast = (message: Message) => tabs.postMessage(message);
const offerToken = () => token.value && session && broadcast({ type: 'token', token: token.value, session });
const requestToken = () => token.value || broadcast({ type: 'request' });
let rejectedToken: string | null = null;

tabs.onmessage = ({ data }: MessageEvent<Message>) => {
  if (data.type === 'request') offerToken();
  else if (!token.value && data.token !== rejectedToken && data.session === localStorage.getItem('session')) join(data.token, data.session);
};
addEventListener('storage', () => (hasEnded() ? leave() : requestToken()));
addEventListener('pageshow', ({ persisted }) => {
  if (persisted && (hasEnded() || token.value !== sessionStorage.getItem('token'))) {
    setToken(null);
    location.reload();
  }
});
requestToken();

function setToken(value: string | null) {
  batch(() => {
    token.value = value;
    needsSignIn.value = !value;
  });
}

function join(value: string, id: string) {
  session = id;
  sessionStorage.setItem('session', id);
  sessionStorage.setItem('token', value);
  setToken(value);
}

function forget() {
  sessionStorage.removeItem('token');
  setToken(null);
}

function leave() {
  forget();
  location.replace('/console');
}

export function signIn(value: string) {
  const id = localStorage.getItem('session') ?? String(Math.random());
  localStorage.setItem('session', id);
  join(value, id);
  offerToken();
}

export function signOut() {
  localStorage.removeItem('session');
  leave();
}

/** A change of the role ends the running requests with 401, although their key stays valid. In doubt it counts as invalid. */
const isAccepted = (value: string) =>
  fetch('/api/v1/caller', {
    headers: { Authorization: `Bearer ${value}` },
    credentials: 'omit',
    cache: 'no-store',
    signal: AbortSignal.timeout(5000),
  }).then(
    ({ ok }) => ok,
    () => false,
  );

/** Asks for a sign-in, unless the token still works or a sign-in has happened since the rejected request was sent. */
export async function reject(sent: string | null) {
  if ((sent && (await isAccepted(sent))) || sent !== token.peek()) return;
  rejectedToken = sent ?? rejectedToken;
  forget();
}
