import { X } from 'lucide';
import { useLayoutEffect } from 'preact/hooks';
import { useLocation } from 'preact-iso';
import { text } from '../text';
import { Bar } from '../ui/Bar';
import { Button } from '../ui/Button';
import { Failure } from '../ui/Failure';
import { Notice } from '../ui/Status';
import { type Progress, type Question, type Report, type Work, works } from './work';

export const Gauge = ({ fraction, detail }: Progress) => (
  <div class="gauge">
    {fraction !== undefined && <Bar fraction={fraction} />}
    {detail}
  </div>
);

function Asking({ work, question: { content, buttons } }: { work: Work; question: Question }) {
  const actions = [...buttons, { label: text.cancel, choose: work.stop }].map(({ label, choose }) => (
    <Button key={label} onClick={choose}>
      {label}
    </Button>
  ));
  return (
    <Notice tone="warning" role="alert" actions={actions}>
      {content}
    </Notice>
  );
}

function Running({ work }: { work: Work }) {
  if (work.question.value) return <Asking work={work} question={work.question.value} />;
  const progress = work.progress.value;
  return (
    <Notice tone="busy" actions={!progress.stage && <Button onClick={work.stop}>{text.cancel}</Button>}>
      <b>{progress.title ?? work.job.title}</b>
      <Gauge {...progress} />
    </Notice>
  );
}

function Ended({ work, report: { tone, content, actions, error, canRetry } }: { work: Work; report: Report }) {
  const retry = canRetry && !error && <Button onClick={work.start}>{text.tryAgain}</Button>;
  return (
    <>
      {error && <Failure attempt={work.job.attempt} error={error} onRetry={work.start} />}
      {content && (
        <Notice tone={error ? 'neutral' : tone} role="alert" actions={(actions || retry) && [actions, retry]}>
          {content}
        </Notice>
      )}
    </>
  );
}

/** Shows all work at the lower edge of every page. A success goes when the user moves on to another page, and a failure stays. */
export function Tray() {
  const { path, query } = useLocation();
  useLayoutEffect(() => {
    for (const work of works.value) if (work.report.value?.tone === 'good') work.dismiss();
  }, [path, query.path]);
  if (works.value.length === 0) return null;
  return (
    <section class="tray" aria-label={text.work.title}>
      {works.value.toReversed().map((work) => (
        <div key={work}>
          {work.report.value ? <Ended work={work} report={work.report.value} /> : <Running work={work} />}
          {!work.needsPage && <Button icon={X} kind="quiet" label={text.dismiss} onClick={work.dismiss} />}
        </div>
      ))}
    </section>
  );
}
