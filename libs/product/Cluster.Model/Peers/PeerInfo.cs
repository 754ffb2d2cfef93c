using Libp2p;

namespace Cluster.Model;

/// <summary>Identity of a cluster peer: the "ID" object of the REST API.</summary>
public sealed record PeerInfo
{
    public PeerId Id { get; init; }

    /// <summary>Each address ends with <c>/p2p/&lt;id&gt;</c>.</summary>
    public IReadOnlyList<Multiaddr>? Addresses { get; init; }

    /// <summary>The peerset, including the peer itself.</summary>
    public IReadOnlyList<PeerId>? ClusterPeers { get; init; }

    public IReadOnlyList<Multiaddr>? ClusterPeersAddresses { get; init; }

    public string Version { get; init; } = string.Empty;

    public string Commit { get; init; } = string.Empty;

    public string RpcProtocolVersion { get; init; } = string.Empty;

    /// <summary>Reason why the peer did not respond. All other fields except <see cref="Id"/> are then empty.</summary>
    public string Error { get; init; } = string.Empty;

    public IpfsId Ipfs { get; init; } = new();

    public string PeerName { get; init; } = string.Empty;
}
