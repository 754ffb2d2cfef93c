using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>Status of a CID on a peer, with the fields of its pin.</summary>
public sealed record PinInfo
{
    public Cid Cid { get; init; }

    public string Name { get; init; } = string.Empty;

    public PeerId Peer { get; init; }

    public IReadOnlyList<PeerId>? Allocations { get; init; }

    public IReadOnlyList<Multiaddr>? Origins { get; init; }

    /// <summary>Time at which the pin was submitted.</summary>
    public GoTime Created { get; init; }

    public Metadata? Metadata { get; init; }

    public PinInfoShort Info { get; init; } = new();

    public TrackerStatus Status => Info.Status;
}
