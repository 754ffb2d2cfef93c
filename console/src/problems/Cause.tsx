import { text } from '../text';
import { UserText } from '../ui/UserText';

const EXPLANATIONS: Partial<Record<string, string>> = {
  PEER_UNREACHABLE: text.causes.unreachable,
  FETCH_STALLED: text.causes.stalled,
  UNSUPPORTED_FORMAT: text.causes.format,
  DISK_FULL: text.causes.diskFull,
  COPY_LOST: text.causes.missing,
};

/** An error in plain words if its cause is known. The request to the IPFS daemon that it quotes is shown on hover only. */
export function Cause({ error, cause }: { error: string; cause: string }) {
  const explanation = EXPLANATIONS[cause];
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
