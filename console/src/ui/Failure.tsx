import { ApiError, isRefusal } from '../api/ApiError';
import { text } from '../text';
import { Button } from './Button';
import { CopyButton } from './CopyButton';
import { Notice } from './Status';
import { UserText } from './UserText';

export const Reasons = ({ reasons }: { reasons: string[] }) =>
  reasons.map((reason) => (
    <p key={reason}>
      <UserText>{reason}</UserText>
    </p>
  ));

/** Reports an error. A question that the peer has refused has not failed to load, so it gets only the reasons and the way on. */
export function Failure({ attempt, error, onRetry }: { attempt: string; error: Error; onRetry: () => void }) {
  const { original = error.message, remedy } = error instanceof ApiError ? error : {};
  const link = remedy && (
    <a class="button" href={remedy.href}>
      {remedy.title}
    </a>
  );
  if (attempt === text.attempts.load && isRefusal(error))
    return (
      <Notice
        tone="warning"
        role="alert"
        actions={[
          link,
          <Button key="again" onClick={onRetry}>
            {text.checkAgain}
          </Button>,
        ]}
      >
        <Reasons reasons={error.reasons} />
      </Notice>
    );
  const details = () => [attempt, original, location.href, new Date().toISOString()].join('\n');
  const actions = (
    <>
      {link}
      <Button onClick={onRetry}>{text.tryAgain}</Button>
      <CopyButton value={details} label={text.copyDetails} showsLabel />
    </>
  );
  return (
    <Notice tone="bad" role="alert" actions={actions}>
      {text.failed(attempt, error.message)}
    </Notice>
  );
}
