using Cluster.Consensus.Clients;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Collects from all peers the contents that are queued, being pinned or failed: usually few, and found by the trackers' indexes. All others
/// are pinned. Lists filter by this without asking for the status of every content. Thread-safe.
/// </summary>
public sealed class UnfinishedContents(IConsensus consensus, IPinTracker tracker, IRemotePeers remote, LocalPeer self, TimeProvider timeProvider)
{
    // A peer that hangs must not hold up a list for as long as the status of a single content may take.
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Asks all members.</summary>
    internal async Task<ContentStates> ReadAsync(CancellationToken cancellationToken)
    {
        var sequence = consensus.State.Totals.Sequence;
        var members = await consensus.PeersAsync(cancellationToken);
        var reports = await Task.WhenAll(members.Select(peer => ReadAsync(peer, sequence, cancellationToken)));
        var answered = members.Zip(reports).Where(static pair => pair.Second is not null).Select(static pair => pair.First).ToArray();
        var states = new ContentStates(answered, isComplete: answered.Length == members.Count);
        foreach (var report in reports)
        {
            foreach (var (cid, status) in report ?? [])
                states.Add(cid, status);
        }

        return states;
    }

    /// <summary>The contents of a peer; null when it does not answer.</summary>
    private async Task<List<(Cid Cid, TrackerStatus Status)>?> ReadAsync(PeerId peer, ulong sequence, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(PeerTimeout, timeProvider);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var contents = new List<(Cid, TrackerStatus)>();
        try
        {
            // Other peers number their changes otherwise.
            var pages = peer == self.Id
                ? tracker.StatusAllAsync((int)ContentStatus.Unfinished, sequence, limit.Token)
                : remote.TrackerOf(peer).StatusAllAsync((int)ContentStatus.Unfinished, 0, limit.Token);
            await foreach (var page in pages)
            {
                foreach (var item in page.Decode().Items)
                {
                    if (Cid.TryFromBytes(item.Cid.Span, out var cid, out _))
                        contents.Add((cid, (TrackerStatus)(int)item.Status));
                }
            }

            return contents;
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}

/// <summary>States of contents as of one moment.</summary>
/// <param name="peers">The peers that answered.</param>
/// <param name="isComplete">Whether these are all members.</param>
internal sealed class ContentStates(IReadOnlyList<PeerId> peers, bool isComplete)
{
    private readonly Dictionary<Cid, (TrackerStatus All, int Reports)> _unfinished = [];

    /// <summary>For lists that want every state.</summary>
    internal static ContentStates AllPinned { get; } = new([], isComplete: true);

    /// <summary>Whether all members answered; else <see cref="CountUnfinished"/> misses what only the others hold.</summary>
    internal bool IsComplete => isComplete;

    internal void Add(Cid cid, TrackerStatus status) =>
        _unfinished[cid] = _unfinished.TryGetValue(cid, out var known) ? (known.All | status, known.Reports + 1) : (status, 1);

    /// <summary>The state of an entry's content.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="snapshot">The pinset.</param>
    /// <param name="allPinned">Whether the contents of all requests are in the pinset, so that they need no looking up.</param>
    internal V1.PinningState Of(PinningEntry entry, StateSnapshot snapshot, bool allPinned)
    {
        var isUnfinished = _unfinished.TryGetValue(entry.Cid, out var known);
        if (isComplete && allPinned && !isUnfinished)
            return V1.PinningState.Pinned;
        var pin = entry.Pin ?? snapshot.Find(entry.Cid);
        return pin is null ? V1.PinningState.Failed : Of(known.All, known.Reports, pin);
    }

    /// <summary>Number of entries whose content is in the pinset and not pinned yet.</summary>
    internal long CountUnfinished(StateSnapshot snapshot)
    {
        var sum = 0L;
        foreach (var (cid, (all, reports)) in _unfinished)
        {
            if (snapshot.Find(cid) is { Type: PinType.Data } pin && Of(all, reports, pin) != V1.PinningState.Pinned)
                sum += Math.Max(1, snapshot.Requests.CountFor(cid.Bytes));
        }

        return sum;
    }

    private V1.PinningState Of(TrackerStatus all, int reports, Pin pin)
    {
        // A holder that answered and did not name the content has it pinned.
        var holders = pin.IsOnAllPeers ? peers.Count : peers.Count(pin.IsAllocatedTo);
        return ContentStatus.Combine(holders > reports ? all | TrackerStatus.Pinned : all);
    }
}
