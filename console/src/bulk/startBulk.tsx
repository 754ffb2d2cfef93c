import type { ComponentChildren } from 'preact';
import { type Answered, type Batches, type Item, type Outcome, type Recall, sendBatches, withRecall } from '../api/batches';
import { text } from '../text';
import { notify } from '../ui/Toast';
import { type Control, type Report, startWork, type Work } from '../work/work';
import { ItemList } from './ItemList';

const words = text.bulk;

export interface BulkAction<T> extends Batches<T> {
  kind?: string;
  title: string;
  attempt: string;
  /** Says what was done. It gets the items that were changed, and no others. */
  describe: (done: Answered<T>[]) => ComponentChildren;
  /** Returns what the user must know beyond that. The report then stays until it is dismissed. */
  remark?: (done: Answered<T>[]) => ComponentChildren;
  recall?: Recall<T>;
  /** Returns the button that takes the change of these items back. */
  undo?: (done: Answered<T>[], onUndone: () => void) => ComponentChildren;
  /** Whether an item without a pin needs no change any more, instead of having failed. */
  skipsMissing?: boolean;
  /** Runs after each attempt. */
  onEnd?: (outcome: Outcome<T>) => void;
}

/** Changes exactly these items as a work, and reports what has become of each. "Try again" takes only those that are left. */
export function startBulk<T extends Item>(action: BulkAction<T>, items: T[]) {
  const batches = { groupOf: action.groupOf, send: withRecall(action.send, action.recall) };
  let open = items;
  let done: Answered<T>[] = [];
  let missing = 0;

  async function run({ signal, show, proceed }: Control): Promise<Report | undefined> {
    const outcome = await sendBatches(open, batches, signal, (sent) => {
      show({ fraction: sent / open.length, detail: text.of(sent, open.length) });
      return proceed();
    });
    const { rest, error } = outcome;
    const failed = outcome.failed.filter(({ error }) => !(action.skipsMissing && error.status === 'NOT_FOUND'));
    missing += outcome.failed.length - failed.length;
    open = [...failed, ...rest];
    done = done.concat(outcome.done);
    action.onEnd?.(outcome);

    const summary = [done.length > 0 && action.describe(done), missing > 0 && ` ${words.missing(missing)}`];
    const undo = done.length > 0 && action.undo?.(done, () => work.dismiss());
    const remark = action.remark?.(done);
    if (open.length === 0 && !remark) return void notify(summary, undo);
    const content = (
      <>
        <p>{summary}</p>
        {remark}
        {failed.length > 0 && <p>{words.failed(action.attempt, failed.length, items.length)}</p>}
        {failed.length > 0 && <ItemList items={failed} />}
        {rest.length > 0 && <p>{(error ? words.unconfirmed : words.stopped)(rest.length)}</p>}
      </>
    );
    return { tone: failed.length === 0 && !error ? 'neutral' : 'bad', content, actions: undo, error, canRetry: open.length > 0 };
  }

  // The same action on the same items replaces an earlier failure, whose "Try again" would send the old values.
  const subject = action.kind ?? [action.attempt, ...items.map(({ cid, owner }) => `${cid} ${owner}`).sort()].join();
  const work: Work = startWork({ kind: action.kind, subject, title: action.title, attempt: action.attempt, run });
  return work;
}
