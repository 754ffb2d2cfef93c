import { batch, signal } from '@preact/signals';

type Message = { type: 'request' } | { type: 'token'; token: string } | { type: 'signOut' };

// Not a cookie: every other port of this host would receive it.
export const token = signal(sessionStorage.getItem('token'));
export const needsSignIn = signal(false);

const tabs = new BroadcastChannel('session');
const broadcast = (message: Message) => tabs.postMessage(message);

tabs.onmessage = ({ data }: MessageEvent<Message>) => {
  if (data.type === 'request' && token.value) broadcast({ type: 'token', token: token.value });
  if (data.type === 'token' && !token.value && data.token !== rejectedToken) store(data.token);
  if (data.type === 'signOut') leave();
};
let rejectedToken: string | null = null;
if (!token.value) broadcast({ type: 'request' });

function store(value: string | null) {
  if (value) sessionStorage.setItem('token', value);
  else sessionStorage.removeItem('token');
  batch(() => {
    token.value = value;
    needsSignIn.value = !value;
  });
}

function leave() {
  store(null);
  location.assign('/console');
}

export function signIn(value: string) {
  store(value);
  broadcast({ type: 'token', token: value });
}

export function signOut() {
  broadcast({ type: 'signOut' });
  leave();
}

/** Asks for a sign-in, unless one has happened since the rejected request was sent. */
export function reject(sent: string | null) {
  if (sent !== token.peek()) return;
  rejectedToken = sent ?? rejectedToken;
  store(null);
}
