using Cluster.Consensus.Census;
using Cluster.Contracts;
using Libp2p;
using RepairState = Cluster.Contracts.Api.V1.RepairState;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Counts the pins of each absent holder by the state of their repair. Does no I/O. Not thread-safe.</summary>
/// <param name="view">The view of the survey, in which every fault is overdue.</param>
internal sealed class OutageTally(PlacementView view)
{
    private readonly Dictionary<(PeerId Peer, RepairState State), long> _pins = [];

    public IEnumerable<V1.MoveReport.Types.Outage> Outages => _pins.Select(static each =>
        new V1.MoveReport.Types.Outage { Peer = each.Key.Peer.ToByteString(), State = each.Key.State, Pins = each.Value });

    public void Add(PinCensus pin, MoveStatus status)
    {
        var absent = pin.Copies.Where(static copy => copy.State == CopyState.Absent).Select(static copy => copy.Peer);
        var state = GetState(pin, status);
        foreach (var peer in absent.Union(pin.Count.AwaitsReplacement ? pin.Pin.ReplacedPeers : []))
            _pins[(peer, state)] = _pins.GetValueOrDefault((peer, state)) + 1;
    }

    private RepairState GetState(PinCensus pin, MoveStatus status)
    {
        if (pin.Count.Good >= pin.Count.Needed)
            return RepairState.Unneeded;

        // A new holder also waits for content that no peer has, and may find it on the IPFS network.
        var hasSource = view.HasGoodCopy(pin) || pin.Copies.Any(static copy => copy.State == CopyState.Unknown || copy.FetchedBytes > 0);
        if (!hasSource)
            return RepairState.NoSource;
        if (pin.Pin.IsOnAllPeers)
            return RepairState.NoPeer;
        if (status.Move is { Receivers.Count: > 0 })
            return RepairState.Queued;
        if (pin.Copies.Any(CopyFacts.IsPending))
            return RepairState.Copying;
        return MoveStatus.LacksRoom(pin, view) || pin.Copies.Any(static copy => copy.LacksSpace) ? RepairState.NoRoom : RepairState.NoPeer;
    }
}
