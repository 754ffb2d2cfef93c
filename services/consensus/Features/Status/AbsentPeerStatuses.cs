using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>Lists from the pinset what a peer that cannot list should hold, each with <c>cluster_error</c>.</summary>
internal sealed class AbsentPeerStatuses(PinStore state, PinInfoBuilder reports)
{
    /// <summary>Returns the peers that have allocations and are no members.</summary>
    public PeerId[] FindDeparted(IReadOnlyList<PeerId> members)
    {
        using var snapshot = state.CreateSnapshot();
        return [.. snapshot.GetAllocatedPeers().Except(members)];
    }

    /// <summary>Lists the pins that name a peer among their allocations.</summary>
    public IAsyncEnumerable<PinInfoPage> ListDeparted(PeerId peer) =>
        ToPages(peer, ReadAllocated(peer), "the peer is down or has left the cluster");

    /// <summary>Lists the pins of a member after a CID, those on all peers included.</summary>
    public IAsyncEnumerable<PinInfoPage> ListMember(PeerId peer, Cid after) =>
        ToPages(peer, Read(new PinFilter { PinnedBy = peer, After = after }), string.Empty);

    private IAsyncEnumerable<PinInfoPage> ToPages(PeerId peer, IEnumerable<Pin> pins, string error)
    {
        var time = reports.Create(peer, V1.TrackerStatus.ClusterError).Timestamp;
        var statuses = pins.Select(pin => pin.ToGlobalPinInfo()).Select(pin => new V1.PinInfo
        {
            Cid = pin.Cid,
            Name = pin.Name,
            Status = V1.TrackerStatus.ClusterError,
            Timestamp = time,
            Error = error,
            Allocations = { pin.Allocations },
            Origins = { pin.Origins },
            Created = pin.Created,
            Metadata = { pin.Metadata },
            InPinset = true,
        });
        return MessagePages.Split(statuses).Select(page => PinInfoPage.From(new() { Items = { page } })).ToAsyncEnumerable();
    }

    private IEnumerable<Pin> ReadAllocated(PeerId peer)
    {
        using var snapshot = state.CreateSnapshot();
        using var cids = snapshot.AllocatedTo(peer);
        while (cids.MoveNext())
        {
            if (snapshot.Find(cids.Cid) is { IsOnAllPeers: false, Type: not PinType.Meta } pin)
                yield return pin;
        }
    }

    private IEnumerable<Pin> Read(PinFilter filter)
    {
        using var snapshot = state.CreateSnapshot();
        using var pins = snapshot.List(filter);
        while (pins.MoveNext())
            yield return pins.Current;
    }
}
