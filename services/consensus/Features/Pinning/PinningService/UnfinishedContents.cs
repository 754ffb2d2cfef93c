using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Finds out which contents of a list are queued, being pinned or failed on each peer. A short list asks their holders about each of
/// them. A long one first tries to read a peer's whole backlog, which is usually short, and gives that up as soon as asking would be
/// cheaper. The cost therefore never grows with the backlog of other users. Thread-safe.
/// </summary>
public sealed class UnfinishedContents(
    IConsensus consensus, IPinTracker tracker, IRemotePeers remote, LocalPeer self, ContentHolders holders, TimeProvider timeProvider)
{
    /// <summary>The number of contents about which a peer is asked at once.</summary>
    internal const int CidsAtOnce = 256;

    /// <summary>The number of items of a backlog that cost as much as the status of one content.</summary>
    private const int ItemsPerStatus = 4;

    // A peer that hangs must not hold up a list for as long as the status of a single content may take.
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the states of the given pins, and perhaps of others.</summary>
    /// <param name="snapshot">The pinset from which the pins come.</param>
    /// <param name="pins">The pins. They are enumerated at most once.</param>
    /// <param name="count">Their number.</param>
    /// <param name="cancellationToken">Cancels all calls.</param>
    internal async Task<ContentStates> ReadAsync(
        StateSnapshot snapshot, IEnumerable<Pin> pins, long count, CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        ContentReport[] reports = [.. members.Select(static peer => new ContentReport(peer))];
        var toAsk = reports;
        if (count > CidsAtOnce)
        {
            var (sequence, maxItems) = (snapshot.Totals.Sequence, count * ItemsPerStatus);
            var areRead = await Task.WhenAll(reports.Select(each => TryReadBacklogAsync(each, sequence, maxItems, cancellationToken)));
            toAsk = [.. reports.Where((_, index) => !areRead[index])];
        }

        foreach (var chunk in (toAsk.Length > 0 ? pins : []).Chunk(CidsAtOnce))
            await Task.WhenAll(toAsk.Where(static each => each.Failure is null).Select(each => AskAsync(each, chunk, cancellationToken)));

        var absent = snapshot.GetAllocatedPeers().Except(members)
            .Select(static peer => new ContentReport(peer) { Failure = ClusterErrorKind.Unavailable });
        return new ContentStates([.. reports, .. absent], holders);
    }

    /// <returns>False if the backlog is too long, or comes too slowly. A peer of v1.1.6 sends nothing until it has collected all.</returns>
    private async Task<bool> TryReadBacklogAsync(ContentReport report, ulong sequence, long maxItems, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(PeerTimeout, timeProvider, cancellationToken);
        try
        {
            // Other peers number their changes otherwise.
            var pages = report.Peer == self.Id
                ? tracker.StatusAllAsync((int)ContentStatus.Unfinished, sequence, deadline.Token)
                : remote.TrackerOf(report.Peer).StatusAllAsync((int)ContentStatus.Unfinished, 0, deadline.Token);
            await foreach (var page in pages)
            {
                foreach (var item in page.Decode().Items)
                {
                    if (Cid.TryFromBytes(item.Cid.Span, out var cid, out _))
                        report.Contents[cid] = (TrackerStatus)(int)item.Status;
                }

                if (report.Contents.Count > maxItems)
                    break;
                deadline.Restart(PeerTimeout);
            }

            if (report.Contents.Count <= maxItems)
                return true;
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            if (!deadline.HasExpired)
                report.Failure = GetKind(e);
        }

        report.Contents.Clear();
        return report.Failure is not null;
    }

    private async Task AskAsync(ContentReport report, Pin[] pins, CancellationToken cancellationToken)
    {
        Cid[] cids = [.. pins.Where(pin => holders.IsHolder(report.Peer, pin)).Select(static pin => pin.Cid).Distinct()];
        using var deadline = new Deadline(PeerTimeout, timeProvider, cancellationToken);
        try
        {
            var statuses = await Task.WhenAll(cids.Select(async cid => (TrackerStatus)(int)(report.Peer == self.Id
                ? await tracker.StatusAsync(cid, consensus.State.LastChangeOf(cid), deadline.Token)
                : await remote.TrackerOf(report.Peer).StatusAsync(cid, 0, deadline.Token)).Status));
            foreach (var (cid, status) in cids.Zip(statuses).Where(static each => each.Second != TrackerStatus.Pinned))
                report.Contents[cid] = status;
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            report.Failure = GetKind(e);
        }
    }

    private static ClusterErrorKind GetKind(Exception error) => (error as ClusterException)?.Kind ?? ClusterErrorKind.Unavailable;
}
