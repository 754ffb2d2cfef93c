import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { text } from '../text';
import { FormDialog, STAY_OPEN } from '../ui/FormDialog';
import { Notice } from '../ui/Status';
import { Gauge } from '../work/Tray';
import type { Work } from '../work/work';

interface Props {
  title: ComponentChildren;
  attempt: string;
  confirm: string;
  isDangerous?: boolean;
  /** Whether the dialog has fields. It then stays open after a failure, so that the user can correct them. */
  hasFields?: boolean;
  /** Starts the change of the items that the dialog names. False while there are none. */
  start: false | (() => Work);
  children: ComponentChildren;
}

/** Asks before a change of several pins, and shows its progress. The change and its report do not depend on the dialog staying open. */
export function BulkDialog({ start, hasFields, children, ...dialog }: Props) {
  const [work, setWork] = useState<Work>();
  async function run() {
    if (!start) return;
    const started = start();
    setWork(started);
    await started.ended;
    return hasFields && started.report.value?.tone === 'bad' && STAY_OPEN;
  }
  const report = work?.report.value;
  return (
    <FormDialog {...dialog} isBlocked={!start} action={run} onStop={work?.stop}>
      {children}
      {work && !report && <Gauge {...work.progress.value} />}
      {hasFields && report && (
        <Notice tone="bad" role="alert">
          {report.error && <p>{text.failed(dialog.attempt, report.error.message)}</p>}
          {report.content}
        </Notice>
      )}
    </FormDialog>
  );
}
