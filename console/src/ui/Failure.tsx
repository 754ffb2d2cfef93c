import { ApiError } from '../api/ApiError';
import { text } from '../text';
import { Button } from './Button';
import { CopyButton } from './CopyButton';
import { Notice } from './Status';

export function Failure({ attempt, error, onRetry }: { attempt: string; error: Error; onRetry: () => void }) {
  const { original = error.message, remedy } = error instanceof ApiError ? error : {};
  const details = () => [attempt, original, location.href, new Date().toISOString()].join('\n');
  const actions = (
    <>
      {remedy && (
        <a class="button" href={remedy.href}>
          {remedy.title}
        </a>
      )}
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
