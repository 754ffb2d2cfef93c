import { ArrowRightLeft, Globe, Hourglass, type IconNode, Pencil, Pin, PinOff } from 'lucide';
import type { ComponentChildren } from 'preact';
import type { Event, PeerName } from '../api/schema';
import { date } from '../format';
import { links } from '../links';
import { Cause } from '../problems/Cause';
import { text } from '../text';
import { Icon } from '../ui/Icon';
import { SIGNS, type Tone } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { PeerLink, PinLink } from '../ui/values';
import { AuditSentence } from './AuditSentence';

const listPeers = (peers: PeerName[]) => peers.length > 0 && peers.map((peer, i) => [i > 0 && ', ', <PeerLink key={peer.id} {...peer} />]);

function describe(event: Event): [Tone, ComponentChildren, IconNode?] {
  const words = text.activity.events;
  const pin = <PinLink cid={event.cid} name={event.name} />;
  const peer = event.peer && <PeerLink id={event.peer} name={event.peerName} />;
  const site = (
    <a class="name" href={links.site(event.site)}>
      <UserText>{event.site}</UserText>
    </a>
  );
  switch (event.type) {
    case 'pin.added':
      if (event.change === 'allocations')
        return ['neutral', words.moved(pin, listPeers(event.sourcePeers), listPeers(event.targetPeers)), ArrowRightLeft];
      return event.change === 'options' ? ['neutral', words.changed(pin), Pencil] : ['busy', words.pinned(pin), Pin];
    case 'pin.removed':
      if (event.change === 'expired') return ['neutral', words.expired(pin), Hourglass];
      return ['neutral', event.change === 'unrequested' ? words.unrequested(pin) : words.unpinned(pin), PinOff];
    case 'request.added':
      return ['busy', words.requested(pin), Pin];
    case 'request.removed':
      return event.change === 'expired' ? ['neutral', words.requestExpired(pin), Hourglass] : ['neutral', words.withdrawn(pin), PinOff];
    case 'pin.replicated':
      return ['good', words.copies(pin, event.goodCopies, event.neededCopies)];
    case 'pin.degraded':
      return ['warning', [words.copies(pin, event.goodCopies, event.neededCopies), peer && words.fault(peer)]];
    case 'pin.failed':
    case 'request.failed':
      return ['bad', words.failed(pin, peer)];
    case 'pin.healed':
      return ['good', words.healed(pin, peer)];
    case 'site.published':
      return ['good', words.published(site), Globe];
    case 'site.failed':
      return ['bad', words.notPublished(site)];
    case 'peer.away':
      return ['bad', words.away(peer, event.pinCount)];
    case 'peer.replaced':
      return ['good', words.replaced(peer, event.pinCount)];
    case 'peer.maintenance_started':
      return ['busy', words.maintenance(peer, event.endTime ? date(event.endTime) : '')];
    case 'peer.maintenance_ended':
      return ['neutral', words.ended('maintenance', peer)];
    case 'peer.back':
      return ['good', words.back(peer)];
    case 'peer.restarted':
      return ['warning', words.restarted(peer, event.lastSeenTime ? date(event.lastSeenTime) : '')];
    case 'peer.joined':
      return ['good', words.joined(peer)];
    case 'peer.removed':
      return ['neutral', words.left(peer)];
    case 'job.started':
      return ['busy', words.started(event.job, event.cid ? pin : peer)];
    case 'job.ended':
      return [event.reason ? 'warning' : 'good', words.ended(event.job, event.cid ? pin : peer)];
    default:
      return ['neutral', event.type === 'reset' ? words.reset : event.type];
  }
}

export function EventSentence({ event }: { event: Event }) {
  if (event.type.startsWith('audit.')) return <AuditSentence event={event} />;
  const [tone, sentence, icon = SIGNS[tone]] = describe(event);
  return (
    <div class={`status event ${tone}`}>
      <Icon shape={icon} />
      <div>
        <p>
          {sentence}
          {event.similarCount > 0 && text.activity.similar(event.similarCount)}
        </p>
        {event.reason && <Cause error={event.reason} cause={event.errorCause} />}
      </div>
    </div>
  );
}
