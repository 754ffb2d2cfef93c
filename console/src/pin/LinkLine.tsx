import { text } from '../text';
import { CopyButton } from '../ui/CopyButton';

/** Shows a link of any length on one line. A path without a gateway can be copied, but not opened. */
export const LinkLine = ({ href, name }: { href: string; name: string }) => (
  <div class="copyable one-line">
    <a href={href.startsWith('/') ? undefined : href} target="_blank" rel="noreferrer">
      <code>{href}</code>
    </a>
    <CopyButton value={() => href} label={text.copy(name)} caption={text.share.copy} />
  </div>
);
