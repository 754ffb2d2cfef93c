import { computed, effect, signal, untracked } from '@preact/signals';
import { settings } from '../state/cluster';
import { text } from '../text';
import { isWorking, type Upload, Work, works } from './work';

const STORAGE_KEY = 'unfinished';

const reminders = new WeakSet<Work>();
const user = computed(() => settings.value?.caller?.user);

function isUnfinished(work: Work) {
  const report = work.report.value;
  return work.needsPage || report?.error || report?.canRetry || reminders.has(work);
}

function createReminder(upload: Upload) {
  const work = new Work({ upload, title: upload.name, attempt: text.attempts.upload, run: async () => undefined });
  const actions = (
    <a class="button" href={upload.href}>
      {text.work.goThere}
    </a>
  );
  work.report.value = { tone: 'warning', content: text.work.unfinished(upload.name), actions };
  reminders.add(work);
  return work;
}

/** Keeps the unfinished uploads of this tab in its storage, and shows them to the same user after a reload. */
export function watchUnfinished() {
  let earlier: { user: string; uploads: Upload[] } | null = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null');
  const record = computed(() =>
    JSON.stringify({ user: user.value, uploads: works.value.filter(isUnfinished).flatMap(({ job }) => job.upload ?? []) }),
  );
  effect(() => {
    if (user.value === undefined) return;
    if (earlier?.user === user.value) works.value = [...earlier.uploads.map(createReminder), ...untracked(() => works.value)];
    earlier = null;
    sessionStorage.setItem(STORAGE_KEY, record.value);
  });
}

/** Whether another tab has answered `askOtherTabs` with work that needs its page. */
export const isWorkingElsewhere = signal(false);

const tabs = new BroadcastChannel('work');
tabs.onmessage = ({ data }: MessageEvent<'ask' | 'working'>) => {
  if (data === 'working') isWorkingElsewhere.value = true;
  else if (isWorking()) tabs.postMessage('working');
};

export function askOtherTabs() {
  isWorkingElsewhere.value = false;
  tabs.postMessage('ask');
}
