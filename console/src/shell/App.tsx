import { LocationProvider } from 'preact-iso';
import { needsSignIn } from '../api/session';
import logo from '../logo.svg';
import { role } from '../state/cluster';
import { text } from '../text';
import { Dialog } from '../ui/Dialog';
import { ConnectionBanner } from './ConnectionBanner';
import { Shell } from './Shell';
import { SignInForm } from './SignInForm';

export function App() {
  if (!role.value) {
    return (
      <main class="entrance stack">
        <h1 class="brand">
          <img src={logo} alt="" />
          {text.product}
        </h1>
        {needsSignIn.value ? (
          <div class="card padded">
            <SignInForm />
          </div>
        ) : (
          <ConnectionBanner />
        )}
      </main>
    );
  }
  return (
    <LocationProvider scope="/console">
      <Shell />
      {needsSignIn.value && (
        <Dialog title={text.signIn.again} isRequired>
          <SignInForm />
        </Dialog>
      )}
    </LocationProvider>
  );
}
