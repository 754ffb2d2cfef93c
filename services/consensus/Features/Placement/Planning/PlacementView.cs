using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>The facts about the peers that plans are made from.</summary>
/// <param name="Metrics">Free space and regions.</param>
public sealed record PlacementView(PeerMetrics Metrics)
{
    /// <summary>Whether faulty holders are replaced. Otherwise only pins that a command has set in motion are planned.</summary>
    public bool Repairs { get; init; }

    /// <summary>The share of the known members whose pings arrive. Only a majority may take a pin off a holder.</summary>
    public Standing Standing { get; init; } = Standing.Majority;

    /// <summary>The peers that are to hold nothing.</summary>
    public IReadOnlyCollection<PeerId> Draining { get; init; } = [];

    /// <summary>The peers that may be away.</summary>
    public IReadOnlyCollection<PeerId> InMaintenance { get; init; } = [];

    /// <inheritdoc cref="IConsensus.OlderPeers"/>
    public IReadOnlyCollection<PeerId> OlderPeers { get; init; } = [];

    /// <summary>Returns whether a peer is up and the settings permit allocations to it.</summary>
    public Func<PeerId, bool> IsEligible { get; init; } = static _ => true;

    /// <summary>Returns whether a peer is believed when it claims a copy.</summary>
    public Func<PeerId, bool> IsReliable { get; init; } = static _ => true;

    /// <summary>Returns whether a peer was removed from the peerset.</summary>
    public Func<PeerId, bool> IsRemoved { get; init; } = static _ => false;

    /// <summary>Returns whether a faulty copy has had its time to recover.</summary>
    public Func<Cid, PeerCopy, bool> IsOverdue { get; init; } = static (_, _) => true;

    /// <summary>Returns the free space of a peer; null if it publishes none.</summary>
    public Func<PeerId, PeerRoom?> GetRoom { get; init; } = static _ => null;

    /// <summary>Returns whether a peer holds another version of a pin, and so may have most of its blocks.</summary>
    public Func<Pin, PeerId, bool> HoldsVersion { get; init; } = static (_, _) => false;

    /// <summary>Returns whether a recent repair has given a pin to a peer, which may therefore still have its blocks.</summary>
    public Func<Cid, PeerId, bool> HasReceived { get; init; } = static (_, _) => false;

    /// <summary>Whether peers collect garbage and end graces by themselves when a pin waits for room.</summary>
    public bool PeersMakeRoom { get; init; }

    /// <summary>Returns whether the whole content of a pin fits on a peer or is there already. What is unknown fits.</summary>
    public bool Fits(PinCensus pin, PeerId peer) =>
        pin.GetSize() is var size && (size == 0 || GetRoom(peer) is not { } room || size <= room.Bytes || pin.GetCopy(peer).IsGood());

    /// <summary>Returns the placement rule of a pin.</summary>
    public PlacementRule GetRule(Pin pin) => PlacementRule.Read(pin, Metrics.Tags);

    /// <summary>Returns whether a peer may get new copies.</summary>
    public bool CanReceive(PeerId peer) =>
        Metrics.Has(peer) && IsEligible(peer) && !Draining.Contains(peer) && !InMaintenance.Contains(peer);

    /// <summary>Returns whether the copy of a former holder could be relied on once it is allocated again.</summary>
    public bool MayReturn(PeerId peer) => RelianceRule.Accepts(new CopyEvidence(CopyState.Good)
    {
        IsUntrusted = !IsReliable(peer),
        IsLeaving = IsRemoved(peer) || Draining.Contains(peer) || InMaintenance.Contains(peer),
    });

    /// <summary>Returns whether a peer is known to be in a region that none of some holders is known to be in.</summary>
    public bool AddsRegion(PeerId peer, IEnumerable<PeerId> holders) =>
        Metrics.GetRegion(peer) is { } region && holders.All(holder => Metrics.GetRegion(holder) != region);

    /// <summary>Returns whether a peer is known to be in the region of another one of some holders.</summary>
    public bool SharesRegion(PeerId peer, IEnumerable<PeerId> holders) =>
        Metrics.GetRegion(peer) is { } region && holders.Any(holder => holder != peer && Metrics.GetRegion(holder) == region);

    /// <summary>
    /// Returns whether all these holders run v1.1.6. Only a repair may move a pin to them alone, because they cannot hash their copies,
    /// and would delete them if a concurrent write brought the former allocations back.
    /// </summary>
    public bool AreAllOlder(IEnumerable<PeerId> holders) => holders.All(OlderPeers.Contains);

    /// <summary>Returns whether some member has a good copy of a pin, from which new holders can fetch.</summary>
    public bool HasGoodCopy(PinCensus pin) => pin.Copies.Any(copy => copy.IsGood() && !IsRemoved(copy.Peer));

    /// <summary>Returns whether <see cref="RelianceRule"/> accepts a copy of a pin.</summary>
    public bool CanRelyOn(PinCensus pin, PeerCopy copy) => RelianceRule.Accepts(new CopyEvidence(copy.State)
    {
        IsUntrusted = !IsReliable(copy.Peer),
        IsLeaving = IsRemoved(copy.Peer) || Draining.Contains(copy.Peer) || InMaintenance.Contains(copy.Peer)
            || pin.Pin.LeavingPeers.Contains(copy.Peer),
    });
}
