using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Collects from all peers the contents that are queued, being pinned or failed: usually few, and found by the trackers' indexes. All others
/// are pinned. Lists filter by this without asking for the status of every content. Thread-safe.
/// </summary>
public sealed class UnfinishedContents(
    IConsensus consensus, IPinTracker tracker, IRemotePeers remote, LocalPeer self, MetricCache metrics, TimeProvider timeProvider)
{
    // A peer that hangs must not hold up a list for as long as the status of a single content may take.
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Asks all members.</summary>
    internal async Task<ContentStates> ReadAsync(CancellationToken cancellationToken)
    {
        var sequence = consensus.State.Totals.Sequence;
        var members = await consensus.PeersAsync(cancellationToken);
        var reports = await Task.WhenAll(members.Select(peer => ReadAsync(peer, sequence, cancellationToken)));
        ContentReport[] answered = [.. reports.OfType<ContentReport>()];
        return new ContentStates(answered, isComplete: answered.Length == members.Count);
    }

    /// <summary>The contents of a peer; null when it does not answer.</summary>
    private async Task<ContentReport?> ReadAsync(PeerId peer, ulong sequence, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(PeerTimeout, timeProvider, cancellationToken);
        var contents = new Dictionary<Cid, TrackerStatus>();
        try
        {
            // Other peers number their changes otherwise.
            var pages = peer == self.Id
                ? tracker.StatusAllAsync((int)ContentStatus.Unfinished, sequence, deadline.Token)
                : remote.TrackerOf(peer).StatusAllAsync((int)ContentStatus.Unfinished, 0, deadline.Token);
            await foreach (var page in pages)
            {
                foreach (var item in page.Decode().Items)
                {
                    if (Cid.TryFromBytes(item.Cid.Span, out var cid, out _))
                        contents[cid] = (TrackerStatus)(int)item.Status;
                }
            }

            return new ContentReport(peer, consensus.IsTrusted(peer), metrics.IsVolunteer(peer), contents);
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}

/// <summary>The unfinished contents of one peer.</summary>
internal sealed record ContentReport(PeerId Peer, bool IsTrusted, bool IsVolunteer, Dictionary<Cid, TrackerStatus> Contents);

/// <summary>States of contents as of one moment.</summary>
/// <param name="peers">The peers that answered.</param>
/// <param name="isComplete">Whether these are all members.</param>
internal sealed class ContentStates(IReadOnlyList<ContentReport> peers, bool isComplete)
{
    private readonly HashSet<Cid> _unfinished = [.. peers.SelectMany(static peer => peer.Contents.Keys)];

    /// <summary>For lists that want every state.</summary>
    internal static ContentStates AllPinned { get; } = new([], isComplete: true);

    /// <summary>Whether all members answered; else <see cref="Unfinished"/> misses what only the others hold.</summary>
    internal bool IsComplete => isComplete;

    /// <summary>The contents that any peer has not finished.</summary>
    internal IReadOnlyCollection<Cid> Unfinished => _unfinished;

    /// <summary>The state of an entry's content.</summary>
    internal V1.PinningState Of(PinningEntry entry, StateSnapshot snapshot)
    {
        if ((entry.Pin ?? snapshot.Find(entry.Request!.HeldCid)) is not { Type: PinType.Data } pin)
            return V1.PinningState.Failed;
        return isComplete && !_unfinished.Contains(pin.Cid) ? V1.PinningState.Pinned : Of(pin);
    }

    private V1.PinningState Of(Pin pin)
    {
        // A holder that answered and did not name the content has it pinned. A volunteer may have skipped it.
        var holders = peers.Where(peer => (pin.IsOnAllPeers && !peer.IsVolunteer) || pin.IsAllocatedTo(peer.Peer));
        return ContentStatus.GetProgress(pin, holders.Select(peer => (peer.Contents.GetValueOrDefault(pin.Cid, TrackerStatus.Pinned), peer.IsTrusted)));
    }
}
