import type { Overview } from '../api/schema';
import { bytes, number } from '../format';
import { secondsSince } from '../state/cluster';
import { useCall } from '../state/useCall';
import { text } from '../text';
import { Fact } from '../ui/layout';

const Figure = ({ title, value = '–', note }: { title: string; value?: string; note?: string }) => (
  <Fact title={title}>
    <b class="figure">{value}</b> <small>{note}</small>
  </Fact>
);

export function Figures({ cluster }: { cluster: Overview }) {
  const { counts, waitingTimeLeft, peers, backup } = cluster;
  const words = text.overview;
  const reporting = words.reporting(peers.filter((peer) => peer.counts).length, peers.length);
  // The list of pins hides these by default, so its total is lower.
  const ofSites = Number(useCall('PinService/ListPins', { omitSiteContent: true, pageSize: 1 }, 30_000).data?.siteContentCount ?? 0);
  const pinNotes = [ofSites > 0 && words.ofSites(ofSites), counts && words.copies(counts.copies)];
  return (
    <dl class="card figures">
      <Figure title={text.pins.title} value={number(cluster.pinCount)} note={pinNotes.filter(Boolean).join('; ')} />
      <Figure
        title={text.columns.waiting}
        value={counts && number(Number(counts.waiting) + Number(counts.pinning))}
        note={waitingTimeLeft ? words.doneIn(waitingTimeLeft) : reporting}
      />
      <Figure title={text.columns.failed} value={counts && number(counts.failed)} note={reporting} />
      <Figure
        title={words.usable}
        value={bytes(cluster.usableBytes)}
        note={words.usableMeaning(cluster.maxCopies, peers.length, cluster.freeBytes)}
      />
      <Figure
        title={words.oldestScrub}
        value={counts?.oldestScrubTime && text.ago(secondsSince(counts.oldestScrubTime))}
        note={counts?.oldestScrubTime && words.scrubMeaning}
      />
      {backup && (
        <Figure
          title={words.backup}
          value={backup.completeTime && text.ago(secondsSince(backup.completeTime))}
          note={Number(backup.unsavedCount) > 0 ? words.unsaved(backup.unsavedCount) : undefined}
        />
      )}
    </dl>
  );
}
