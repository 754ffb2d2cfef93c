import { useLayoutEffect } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { useFileDrop } from '../add/useFileDrop';
import { isFollower } from '../state/cluster';
import { text } from '../text';
import { closeDialog, DialogHost } from '../ui/Dialog';
import { Notice } from '../ui/Status';
import { Toast } from '../ui/Toast';
import { ConnectionBanner } from './ConnectionBanner';
import { Navigation } from './Navigation';
import { PageBoundary } from './PageBoundary';
import { ProblemAnnouncer } from './ProblemAnnouncer';
import { Routes } from './Routes';
import { TopBar } from './TopBar';
import { useShortcuts } from './useShortcuts';

export function Shell() {
  const { url } = useLocation();
  const dropHint = useFileDrop();
  useShortcuts();
  useLayoutEffect(closeDialog, [url]);
  return (
    <div class="shell">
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
      {dropHint && <div class="drop-cover">{dropHint}</div>}
      <DialogHost />
      <Toast />
    </div>
  );
}
