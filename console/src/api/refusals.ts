import { shortId } from '../format';
import { links } from '../links';
import { text } from '../text';

type Facts = Record<string, string>;

/** An error as the API reports it, for a call or for one item of a batch. */
export interface Refusal {
  message: string;
  reason: string;
  metadata?: Facts;
}

/** The names of the peers by their IDs, as far as the caller may see them. */
export const peerNames = new Map<string, string>();

const CAUSES_OF_PEERS = ['NOT_ENOUGH_PEERS', 'PEER_FULL', 'NO_MAJORITY', 'NOT_CAUGHT_UP'];
const PEER_ID = /\b(12D3KooW\w{44}|16Uiu2HA\w{45}|Qm\w{44})\b/g;
const nameOf = (id: string) => peerNames.get(id) || (id.startsWith('Qm') ? id : shortId(id));
export const withPeerNames = (message: string) => message.replace(PEER_ID, nameOf);

/** Returns the link to the page that has the control for a refusal, unless that is the page on which it is met. */
function findRemedy(reason: string, { site, users }: Facts) {
  if (site && ['USER_OWNS_SITE', 'SITE_EXISTS', 'HOST_TAKEN', 'SERVED_BY_SITE', 'KEPT_AS_VERSION', 'USER_LEFT_CONTENT'].includes(reason))
    return { href: links.site(site), title: text.refusals.showSite };
  // A caller who knows no peers cannot open their page.
  if (peerNames.size > 0 && CAUSES_OF_PEERS.includes(reason) && location.pathname !== links.peers)
    return { href: links.peers, title: text.problems.showPeers };
  return users ? { href: links.removedPins, title: text.restore.title } : undefined;
}

/** Puts a refusal into the words of the console. The peer's own message advises commands, and has IDs instead of names. */
export function explain({ message, reason, metadata = {} }: Refusal) {
  const sentences = [reason, ...(metadata.also?.split(',').filter(Boolean) ?? [])].map((cause) => {
    const sentence = text.refusals.causes[cause];
    // An older peer may report only the cause. A sentence that can do without facts has a default for its parameter.
    return sentence && (sentence.length === 0 || Object.keys(metadata).length > 0) ? sentence(metadata) : undefined;
  });
  const reasons = (sentences.every((sentence) => sentence !== undefined) ? sentences : [message]).map(withPeerNames);
  return { message: reasons.join(' '), reasons, remedy: findRemedy(reason, metadata) };
}
