using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>The room of a peer, in bytes.</summary>
/// <param name="Peer">The peer.</param>
/// <param name="Capacity">The <c>StorageMax</c> of its IPFS daemon; positive.</param>
/// <param name="Used">The sum of the pins allocated to it. The size of its repository would not fall before a garbage collection.</param>
/// <param name="Free">The room left in its repository.</param>
public sealed record PeerUsage(PeerId Peer, long Capacity, long Used, long Free)
{
    /// <summary>The used share of the capacity.</summary>
    public double Share => (double)Used / Capacity;
}

/// <summary>
/// Plans the moves of a rebalance pin by pin, and counts each as made. A move adds a region or a machine, or leaves both peers below the
/// former share of the fuller one, so that moves come to an end. Does no I/O. Not thread-safe.
/// </summary>
public sealed class BalancePlanner
{
    /// <summary>Distance from the mean share within which a peer is in balance.</summary>
    public const double Tolerance = 0.05;

    private readonly Dictionary<PeerId, PeerUsage> _usage;
    private readonly double _meanShare;
    private readonly long _meanSize;

    /// <param name="usage">The peers that take part.</param>
    /// <param name="meanSize">The size to assume where none is reported; positive.</param>
    public BalancePlanner(IReadOnlyList<PeerUsage> usage, long meanSize)
    {
        _usage = usage.ToDictionary(static peer => peer.Peer);
        _meanShare = usage.Sum(static peer => (double)peer.Used) / usage.Sum(static peer => (double)peer.Capacity);
        _meanSize = meanSize;
    }

    /// <summary>Whether all peers are within the tolerance after the planned moves.</summary>
    public bool IsBalanced => !_usage.Values.Any(IsOutside);

    /// <summary>Returns the usage of a peer after the planned moves.</summary>
    public PeerUsage GetUsage(PeerId peer) => _usage[peer];

    /// <summary>Returns a move that puts a pin into one more region, or else onto one more machine, or null.</summary>
    public Move? PlanRegions(PinCensus census, PlacementView view) => Plan(census, view, addsRegion: true);

    /// <summary>Returns a move that brings a peer nearer to the mean and keeps the number of regions and machines, or null.</summary>
    public Move? PlanShares(PinCensus census, PlacementView view) => Plan(census, view, addsRegion: false);

    private Move? Plan(PinCensus census, PlacementView view, bool addsRegion)
    {
        if (census.Standing != Standing.Majority)
            return null;
        var pin = census.Pin;
        var holders = pin.GetStayingPeers();
        if (pin.IsOnAllPeers || pin.HasUserAllocations || pin.LeavingPeers.Count > 0 || holders.Length < pin.Options.Replication.Minimum
            || !holders.All(peer => census.GetCopy(peer).IsGood() && _usage.ContainsKey(peer) && view.Metrics.GetRegion(peer) is not null))
        {
            return null;
        }

        var rule = view.GetRule(pin);
        var before = GetSpread(holders);
        var size = census.GetSize() is > 0 and var known ? known : _meanSize;
        var targets = _usage.Values
            .Where(peer => peer.Free >= size && !holders.Contains(peer.Peer) && view.CanReceive(peer.Peer) && view.IsReliable(peer.Peer))
            .OrderBy(static peer => peer.Share).ToList();
        foreach (var source in holders.Select(GetUsage).OrderByDescending(static peer => peer.Share))
        {
            foreach (var target in targets.Where(target => addsRegion || Evens(source, target, size)))
            {
                PeerId[] after = [.. holders.Where(peer => peer != source.Peer), target.Peer];
                var isSpreadEnough = GetSpread(after).CompareTo(before) >= (addsRegion ? 1 : 0);
                if (!isSpreadEnough || !rule.Admits(target.Peer, after) || view.AreAllOlder(after))
                    continue;
                _usage[source.Peer] = source with { Used = source.Used - size };
                _usage[target.Peer] = target with { Used = target.Used + size, Free = target.Free - size };
                return new Move(ReplicaPlanner.PlanMove(pin, after), MoveReason.Rebalance, size);
            }
        }

        return null;

        (int Regions, int Machines) GetSpread(PeerId[] peers) => (view.Metrics.CountRegions(peers), view.Metrics.CountMachines(peers));
    }

    private bool Evens(PeerUsage source, PeerUsage target, long size) =>
        (source.Share > _meanShare + Tolerance || target.Share < _meanShare - Tolerance)
        && source.Share > _meanShare && target.Share < _meanShare && (double)(target.Used + size) / target.Capacity < source.Share;

    private bool IsOutside(PeerUsage peer) => Math.Abs(peer.Share - _meanShare) > Tolerance;
}
