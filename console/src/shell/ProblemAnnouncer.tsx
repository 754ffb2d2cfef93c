import { useEffect, useState } from 'preact/hooks';
import { visible } from '../format';
import { overview } from '../state/cluster';
import { text } from '../text';

/** Tells a screen reader when a problem comes or goes, but not when its figures change. */
export function ProblemAnnouncer() {
  const [message, setMessage] = useState('');
  useEffect(() => {
    let known = new Map<string, string>();
    const timer = setInterval(() => {
      const current = new Map(overview.peek()?.problems.map(({ type, peer, message }) => [`${type} ${peer?.id}`, message]));
      const come = [...current].filter(([key]) => !known.has(key)).map(([, problem]) => problem);
      const gone = [...known].filter(([key]) => !current.has(key)).map(([, problem]) => text.problems.ended(problem));
      if (come.length + gone.length > 0) setMessage(visible([...come, ...gone].join(' ')));
      known = current;
    }, 10_000);
    return () => clearInterval(timer);
  }, []);
  return (
    <div id="announcer" class="unseen" aria-live="polite">
      {message}
    </div>
  );
}
