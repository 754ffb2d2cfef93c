import { text } from '../text';
import { UserText } from '../ui/UserText';

const EXPLANATIONS: [RegExp, string][] = [
  [/context canceled|context deadline exceeded/, text.causes.stalled],
  [/no decoder|unrecognized object type|could not choose a decoder/, text.causes.format],
  [/no space left/, text.causes.diskFull],
  [/should be pinned but it is not/, text.causes.missing],
];

/** An error in plain words if it is a known one, and always as it was reported. */
export function Cause({ error }: { error: string }) {
  const explanation = EXPLANATIONS.find(([pattern]) => pattern.test(error))?.[1];
  return (
    <>
      {explanation && <p>{explanation}</p>}
      <small>
        <UserText>{error}</UserText>
      </small>
    </>
  );
}
