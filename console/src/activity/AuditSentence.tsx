import { ShieldCheck } from 'lucide';
import type { ComponentChildren } from 'preact';
import type { Event } from '../api/schema';
import { shortId } from '../format';
import { text } from '../text';
import { Icon } from '../ui/Icon';
import { UserText } from '../ui/UserText';

const SENTENCES: Partial<Record<string, (subject: ComponentChildren, part: ComponentChildren) => ComponentChildren>> = text.activity.audit;

/** Says what an audit event has changed. The names are no links, because what they name may be gone. */
export function AuditSentence({ event }: { event: Event }) {
  const { type, user, giver, site, cid, keyId, siteVersion, settings, previousSettings } = event;
  const part = giver ? (
    <b>
      <UserText>{giver}</UserText>
    </b>
  ) : (
    <code>{keyId || siteVersion}</code>
  );
  const subject = (
    <b>
      <UserText>{user || site || shortId(cid)}</UserText>
    </b>
  );
  const changes = Object.keys({ ...settings, ...previousSettings })
    .toSorted()
    .map((name) => text.activity.setting(name, settings[name], previousSettings[name]));
  return (
    <div class="status event neutral">
      <Icon shape={ShieldCheck} />
      <div>
        <p>{SENTENCES[type]?.(subject, part) ?? type}</p>
        {changes.length > 0 && (
          <small>
            <UserText>{changes.join(', ')}</UserText>
          </small>
        )}
      </div>
    </div>
  );
}
