import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { FormDialog } from '../ui/FormDialog';
import { Gauge } from '../work/Tray';
import type { Work } from '../work/work';

interface Props {
  title: ComponentChildren;
  attempt: string;
  confirm: string;
  isDangerous?: boolean;
  /** Starts the change of the items that the dialog names. False while there are none. */
  start: false | (() => Work);
  children: ComponentChildren;
}

/** Asks before a change of several pins, and shows its progress. The change and its report do not depend on the dialog staying open. */
export function BulkDialog({ start, children, ...dialog }: Props) {
  const [work, setWork] = useState<Work>();
  async function run() {
    if (!start) return;
    const started = start();
    setWork(started);
    await started.ended;
  }
  return (
    <FormDialog {...dialog} isBlocked={!start} action={run} onStop={work?.stop}>
      {children}
      {work && <Gauge {...work.progress.value} />}
    </FormDialog>
  );
}
