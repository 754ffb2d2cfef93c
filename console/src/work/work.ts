import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { toError } from '../api/ApiError';
import { isLocked, refresh } from '../state/polling';
import { text } from '../text';
import type { Tone } from '../ui/Status';

export interface Progress {
  /** Replaces the title of the job. */
  title?: ComponentChildren;
  fraction?: number;
  detail?: ComponentChildren;
  /** The work can be stopped, unless it is `final`. Once it is `handedOver`, the peer does the rest and the page only waits for the end. */
  stage?: 'final' | 'handedOver';
}

export interface Report {
  tone: Tone;
  content?: ComponentChildren;
  actions?: ComponentChildren;
  /** The error that has ended the work. It is shown above the content, and the work can be tried again. */
  error?: Error;
  canRetry?: boolean;
}

export interface Control {
  signal: AbortSignal;
  show: (progress: Progress) => void;
  /** Must be awaited before each further request. It waits while nobody is signed in, so that no step runs as another user. */
  proceed: () => Promise<void>;
  /** Asks in the tray, where a question takes no focus from other work. Returns the key of the chosen button, and throws on Cancel. */
  ask: <Answer extends string>(content: ComponentChildren, answers: Record<Answer, string>) => Promise<Answer>;
}

export interface Question {
  content: ComponentChildren;
  buttons: { label: string; choose: () => void }[];
}

/** Files that a job sends, with the page on which they can be chosen again. */
export interface Upload {
  name: string;
  href: string;
}

export interface Job {
  /** Lets a page find the work. */
  kind?: string;
  /** What the job works on. Its start dismisses the earlier reports about the same subject. */
  subject?: string;
  /** Lets the tab say after a reload that the job has not ended. */
  upload?: Upload;
  title: ComponentChildren;
  attempt: string;
  /** Does the job, and on "Try again" the rest of it. Without a report, the work just disappears. */
  run: (control: Control) => Promise<Report | undefined>;
}

/** The running work, and the ended work whose report has not been dismissed. */
export const works = signal<Work[]>([]);

const whenUnlocked = () =>
  new Promise<void>((resolve) => {
    if (!isLocked.peek()) return resolve();
    const stop = isLocked.subscribe((locked) => {
      if (locked) return;
      stop();
      resolve();
    });
  });

/** A job that outlives the page on which it was started. The tray shows its progress and its end on every page. */
export class Work {
  readonly progress = signal<Progress>({});
  /** Absent while the work runs. */
  readonly report = signal<Report | undefined>(undefined);
  readonly question = signal<Question | undefined>(undefined);
  /** Completes when the present attempt has ended, in whichever way. */
  ended = Promise.resolve();
  private running = new AbortController();

  constructor(readonly job: Job) {}

  /** Whether the work would be lost with the page. */
  get needsPage() {
    return !this.report.value && this.progress.value.stage !== 'handedOver';
  }

  start = () => {
    this.ended = this.run();
  };

  stop = () => this.running.abort();

  dismiss = () => {
    this.stop();
    works.value = works.value.filter((work) => work !== this);
  };

  private ask: Control['ask'] = <Answer extends string>(content: ComponentChildren, answers: Record<Answer, string>) =>
    new Promise<Answer>((resolve, reject) => {
      const { signal } = this.running;
      signal.throwIfAborted();
      signal.addEventListener('abort', () => reject(signal.reason));
      const buttons = (Object.keys(answers) as Answer[]).map((key) => ({ label: answers[key], choose: () => resolve(key) }));
      this.question.value = { content, buttons };
    }).finally(() => {
      this.question.value = undefined;
    });

  private async run() {
    this.running = new AbortController();
    const { signal } = this.running;
    const show = (progress: Progress) => {
      this.progress.value = progress;
    };
    show({});
    this.report.value = undefined;
    const report = await this.job
      .run({ signal, show, proceed: whenUnlocked, ask: this.ask })
      .catch((error): Report | undefined => (signal.aborted ? undefined : { tone: 'bad', error: toError(error) }));
    if (report) this.report.value = report;
    else this.dismiss();
    refresh();
  }
}

export function startWork(job: Job) {
  const work = new Work(job);
  const isSameUpload = ({ upload }: Job) => upload && upload.name === job.upload?.name && upload.href === job.upload.href;
  const isOutdated = (other: Work) => ((job.subject && other.job.subject === job.subject) || isSameUpload(other.job)) && other.report.value;
  works.value = [...works.value.filter((other) => !isOutdated(other)), work];
  work.start();
  return work;
}

/** Reports the failure of a change whose form has been left. */
export function reportFailure(attempt: string, error: Error, retry: () => Promise<unknown>) {
  const work = new Work({ title: text.work.retrying, attempt, run: () => retry().then(() => undefined) });
  work.report.value = { tone: 'bad', error };
  works.value = [...works.value, work];
}

export const findWork = (kind: string, subject?: string) =>
  works.value.findLast(({ job }) => job.kind === kind && (!subject || job.subject === subject));

export const isWorking = () => works.value.some((work) => work.needsPage);

// A locked console reloads to drop what the last caller has left, which no question may prevent.
addEventListener('beforeunload', (event) => {
  if (!isLocked.value && isWorking()) event.preventDefault();
});
