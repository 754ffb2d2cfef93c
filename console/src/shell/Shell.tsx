import { useLayoutEffect } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { useFileDrop } from '../add/useFileDrop';
import { isFollower } from '../state/cluster';
import { isLocked } from '../state/polling';
import { useScrollRestoration } from '../state/visits';
import { text } from '../text';
import { closePageDialog, DialogHost } from '../ui/Dialog';
import { Notice } from '../ui/Status';
import { Toast } from '../ui/Toast';
import { SecretDialog } from '../users/SecretDialog';
import { Tray } from '../work/Tray';
import { ConnectionBanner } from './ConnectionBanner';
import { Navigation } from './Navigation';
import { PageBoundary } from './PageBoundary';
import { ProblemAnnouncer } from './ProblemAnnouncer';
import { Routes } from './Routes';
import { TopBar } from './TopBar';
import { useFocusKeeper } from './useFocusKeeper';
import { useShortcuts } from './useShortcuts';

export function Shell() {
  const { url } = useLocation();
  const dropHint = useFileDrop();
  useShortcuts();
  useFocusKeeper();
  useScrollRestoration();
  useLayoutEffect(closePageDialog, [url]);
  // While the console is locked, the pages have no data but keep what was typed.
  return (
    <div class="shell" hidden={isLocked.value}>
      <Navigation />
      <TopBar />
      <main class="stack">
        <ConnectionBanner />
        {isFollower.value && <Notice tone="neutral">{text.follower}</Notice>}
        <PageBoundary>
          <Routes />
        </PageBoundary>
        <ProblemAnnouncer />
      </main>
      <Tray />
      {dropHint && <div class="drop-cover">{dropHint}</div>}
      <DialogHost />
      <SecretDialog />
      <Toast />
    </div>
  );
}
