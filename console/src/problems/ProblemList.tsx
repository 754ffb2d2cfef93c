import type { Problem } from '../api/schema';
import { links } from '../links';
import { findPeer, peerName, secondsSince } from '../state/cluster';
import { text } from '../text';
import { Notice } from '../ui/Status';
import { UserText } from '../ui/UserText';
import { RepairState } from './RepairState';

const PROBLEMS_OF_PINS: Problem['type'][] = [
  'PROBLEM_TYPE_PINS_UNAVAILABLE',
  'PROBLEM_TYPE_PINS_DEGRADED',
  'PROBLEM_TYPE_PINS_UNFETCHED',
  'PROBLEM_TYPE_COPIES_FAILED',
  'PROBLEM_TYPE_RULE_BROKEN',
  'PROBLEM_TYPE_RULE_LIMITS',
];

const isOutage = ({ type }: Problem) => type === 'PROBLEM_TYPE_PEER_AWAY' || type === 'PROBLEM_TYPE_IPFS_DOWN';

function describe({ type, count, message, folder, peer: subject }: Problem) {
  const peer = findPeer(subject?.id);
  const name = peerName(subject?.id, subject?.name);
  if (type === 'PROBLEM_TYPE_PEER_AWAY') return text.problems.away(name, peer?.lastSeenTime ? secondsSince(peer.lastSeenTime) : 0, count);
  if (type === 'PROBLEM_TYPE_IPFS_DOWN') return text.problems.ipfsDown(name);
  if (type === 'PROBLEM_TYPE_COPIES_FAILED') return text.problems.copiesFail(name, count);
  if (type === 'PROBLEM_TYPE_PEER_FULL' && peer?.space && Number(count) >= 100)
    return text.problems.full(name, peer.space.usedBytes, peer.space.capacityBytes);
  if (type === 'PROBLEM_TYPE_PEER_FULL') return text.problems.nearlyFull(name, count);
  if (type === 'PROBLEM_TYPE_PINS_UNAVAILABLE') return `${text.overview.verdicts.unavailable(count)}.`;
  if (type === 'PROBLEM_TYPE_PINS_DEGRADED') return `${text.overview.verdicts.degraded(count)}.`;
  if (type === 'PROBLEM_TYPE_PINS_UNFETCHED') return `${text.overview.verdicts.unfetched(count)}.`;
  if (type === 'PROBLEM_TYPE_TOO_FEW_PEERS') return text.problems.tooFewPeers(count);
  if (type === 'PROBLEM_TYPE_FOLDER_DIVERGED') return text.folder.versions.problem(folder);
  if (type === 'PROBLEM_TYPE_EXPIRY_WAITS') return text.problems.expiryWaits;
  if (type === 'PROBLEM_TYPE_DELETION_WAITS' && (!peer || peer.state === 'PEER_STATE_UNREACHABLE'))
    return text.problems.deletionWaits(name);
  return <UserText>{message}</UserText>;
}

function linkTo({ type, peer, folder, folderOwner }: Problem) {
  if (PROBLEMS_OF_PINS.includes(type)) {
    return (
      location.pathname !== links.problems && (
        <a class="button" href={links.problems}>
          {text.problems.showThem}
        </a>
      )
    );
  }
  if (folder) {
    return (
      <a class="button" href={links.folder({ name: folder, owner: folderOwner })}>
        {text.folder.show}
      </a>
    );
  }
  if (type === 'PROBLEM_TYPE_SITE_UNSERVED') {
    return (
      <a class="button" href={links.sites}>
        {text.problems.showSites}
      </a>
    );
  }
  if (type === 'PROBLEM_TYPE_BACKUP_OVERDUE' || type === 'PROBLEM_TYPE_BACKUP_INCOMPLETE') return null;
  const href = peer ? links.peer(peer.id) : links.peers;
  return (
    location.pathname !== href && (
      <a class="button" href={href}>
        {peer ? text.problems.showPeer : text.problems.showPeers}
      </a>
    )
  );
}

export function ProblemList({ problems }: { problems: Problem[] }) {
  if (problems.length === 0) return null;
  return (
    <ul class="problems">
      {problems.map((problem) => (
        <li key={problem.type + (problem.peer?.id ?? `${problem.site} ${problem.folderOwner} ${problem.folder}`)}>
          <Notice tone={problem.severity === 'VERDICT_CRITICAL' ? 'bad' : 'warning'} actions={linkTo(problem)}>
            <p>{describe(problem)}</p>
            {isOutage(problem) && <RepairState problem={problem} />}
          </Notice>
        </li>
      ))}
    </ul>
  );
}
