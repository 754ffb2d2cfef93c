import { text } from '../text';
import { UserText } from '../ui/UserText';

const EXPLANATIONS: [RegExp, string][] = [
  [/failed to dial/, text.causes.unreachable],
  [/context canceled/, text.causes.stalled],
  [/no decoder|unrecognized object type|could not choose a decoder/, text.causes.format],
  [/no space left/, text.causes.diskFull],
  [/should be pinned but it is not/, text.causes.missing],
];

/** An error in plain words if it is a known one. The request to the IPFS daemon that it quotes is shown on hover only. */
export function Cause({ error }: { error: string }) {
  const explanation = EXPLANATIONS.find(([pattern]) => pattern.test(error))?.[1];
  const reported = error.replace(/^IPFS error \(\S*\)\. Code: \d+\. Message: /, '').replaceAll('\n', ' ');
  return (
    <>
      {explanation && <p>{explanation}</p>}
      <small title={error}>
        <UserText>{reported}</UserText>
      </small>
    </>
  );
}
