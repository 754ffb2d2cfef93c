import { LocationProvider } from 'preact-iso';
import { needsSignIn } from '../api/session';
import logo from '../logo.svg';
import { role } from '../state/cluster';
import { isLocked } from '../state/polling';
import { text } from '../text';
import { Notice } from '../ui/Status';
import { ConnectionBanner } from './ConnectionBanner';
import { Shell } from './Shell';
import { SignInForm } from './SignInForm';

const Entrance = () => (
  <main class="entrance stack">
    <h1 class="brand">
      <img src={logo} alt="" />
      {text.product}
    </h1>
    {needsSignIn.value && role.value && (
      <Notice tone="warning" role="alert">
        {text.signIn.again}
      </Notice>
    )}
    {needsSignIn.value ? (
      <div class="card padded">
        <SignInForm />
      </div>
    ) : (
      <ConnectionBanner />
    )}
  </main>
);

export const App = () => (
  <>
    {isLocked.value && <Entrance />}
    {role.value && (
      <LocationProvider scope="/console">
        <Shell />
      </LocationProvider>
    )}
  </>
);
