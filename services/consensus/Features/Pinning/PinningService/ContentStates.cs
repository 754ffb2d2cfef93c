using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>The states that one peer has reported for the contents of a list.</summary>
internal sealed class ContentReport(PeerId peer)
{
    internal PeerId Peer => peer;

    /// <summary>The contents that it has not finished. It has pinned all others of the list that it should hold.</summary>
    internal Dictionary<Cid, TrackerStatus> Contents { get; } = [];

    /// <summary>Why the peer has given no answer; null if it has.</summary>
    internal ClusterErrorKind? Failure { get; set; }

    internal TrackerStatus GetStatus(Cid cid) =>
        Failure is null ? Contents.GetValueOrDefault(cid, TrackerStatus.Pinned) : TrackerStatus.ClusterError;
}

/// <summary>The states of the contents of a list as of one moment.</summary>
/// <param name="peers">The reports of the members, and of the other peers to which pins are allocated.</param>
/// <param name="holders">The rule that combines them.</param>
internal sealed class ContentStates(IReadOnlyList<ContentReport> peers, ContentHolders holders)
{
    private readonly HashSet<Cid> _unfinished = [.. peers.SelectMany(static peer => peer.Contents.Keys)];

    /// <summary>Whether all peers answered; else <see cref="Unfinished"/> misses what only the others hold.</summary>
    internal bool IsComplete { get; } = peers.All(static peer => peer.Failure is null);

    /// <summary>The contents that any peer has not finished.</summary>
    internal IReadOnlyCollection<Cid> Unfinished => _unfinished;

    /// <summary>Returns the pin that keeps the content of an entry; null if there is none.</summary>
    internal static Pin? FindPin(PinningEntry entry, StateSnapshot snapshot) =>
        (entry.Pin ?? snapshot.Find(entry.Request!.HeldCid)) is { Type: PinType.Data } pin ? pin : null;

    /// <summary>Returns the state of an entry's content.</summary>
    internal ContentState Of(PinningEntry entry, StateSnapshot snapshot)
    {
        if (FindPin(entry, snapshot) is not { } pin)
            return new(V1.PinningState.Failed);
        if (IsComplete && !_unfinished.Contains(pin.Cid))
            return new(V1.PinningState.Pinned);

        // A peer that does not trust this one is left out of every status.
        var asked = peers.Where(peer => peer.Failure != ClusterErrorKind.NotTrusted && holders.IsHolder(peer.Peer, pin));
        return holders.GetState(pin, [.. asked.Select(peer => (peer.Peer, peer.GetStatus(pin.Cid)))]);
    }
}
