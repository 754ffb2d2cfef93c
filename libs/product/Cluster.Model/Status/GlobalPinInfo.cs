using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>Status of a CID on several peers.</summary>
public sealed record GlobalPinInfo
{
    public Cid Cid { get; init; }

    public string Name { get; init; } = string.Empty;

    public IReadOnlyList<PeerId>? Allocations { get; init; }

    public IReadOnlyList<Multiaddr>? Origins { get; init; }

    public GoTime Created { get; init; }

    public Metadata? Metadata { get; init; }

    /// <summary>Entries in any order; they are written sorted by peer ID. Null if no peer was queried.</summary>
    public IReadOnlyList<KeyValuePair<PeerId, PinInfoShort>>? PeerMap { get; init; }
}
