using Libp2p;

namespace Cluster.Model;

/// <summary>Connections between the peers and between their IPFS daemons. Maps are written sorted by key.</summary>
public sealed record ConnectGraph
{
    public PeerId ClusterId { get; init; }

    public IReadOnlyDictionary<string, string>? IdToPeerName { get; init; }

    /// <summary>IPFS daemons that each IPFS daemon is connected to.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? IpfsLinks { get; init; }

    public IReadOnlyDictionary<string, IReadOnlyList<string>>? ClusterLinks { get; init; }

    public IReadOnlyDictionary<string, bool>? ClusterTrustLinks { get; init; }

    public IReadOnlyDictionary<string, string>? ClusterToIpfs { get; init; }

    /// <summary>The leader in Raft mode; v1.1.6 does not tell it.</summary>
    public PeerId Leader { get; init; }
}
