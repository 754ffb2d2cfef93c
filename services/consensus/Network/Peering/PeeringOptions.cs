using Cluster.Hosting;
using Cluster.Model.Configuration;
using Libp2p;
using Libp2p.Transport;

namespace Cluster.Consensus.Peering;

/// <summary>Options of the network side, from the configuration and the command line.</summary>
public sealed record PeeringOptions
{
    /// <summary>The peer's key.</summary>
    public required PrivateKey Key { get; init; }

    /// <summary>The section <c>cluster</c>.</summary>
    public required ClusterSection Cluster { get; init; }

    /// <summary>Name of the cluster, which determines the topic of the pinset.</summary>
    public string ClusterName { get; init; } = "ipfs-cluster";

    /// <summary>Peers to join after the start, in order; each address ends with its peer.</summary>
    public IReadOnlyList<Multiaddr> Bootstrap { get; init; } = [];

    /// <summary>Whether the peers of <see cref="Bootstrap"/> are trusted (not with <c>--no-trust</c>).</summary>
    public bool TrustBootstrap { get; init; } = true;

    /// <summary>Resolver of DNS names; the system's if none is given.</summary>
    public IDnsResolver? Dns { get; init; }

    /// <summary>Ways to connect, such as TCP.</summary>
    public IReadOnlyList<ITransport> Transports { get; init; } = [new TcpTransport(), new WebSocketTransport()];

    /// <summary>Lifetime of the temporary ping of a connected peer.</summary>
    public TimeSpan PingLife => 2 * Cluster.MonitorPingInterval.ToTimeSpan();

    /// <summary>Reads them.</summary>
    /// <exception cref="StartupException">A bootstrap address is none, or names no peer.</exception>
    public static PeeringOptions From(ClusterConfiguration configuration, Identity identity, ServiceOptions options)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentNullException.ThrowIfNull(identity);
        ArgumentNullException.ThrowIfNull(options);
        return new PeeringOptions
        {
            Key = identity.Key,
            Cluster = configuration.Cluster,
            ClusterName = configuration.Crdt.ClusterName,
            Bootstrap = ParseBootstrap(options.Variable(ServiceOptions.BootstrapVariable) ?? string.Empty),
            TrustBootstrap = options.Variable(ServiceOptions.NoTrustVariable) != "1",
        };
    }

    /// <summary>
    /// Returns the addresses that certainly belong to another peer. A host name without a peer ID is left out, because it may stand for
    /// all peers of a container network, and this one may be the only one.
    /// </summary>
    public IReadOnlyList<string> GetJoinAddresses(PeerId localPeer) =>
    [
        .. Bootstrap.Concat(Cluster.PeerAddresses)
            .Where(address => address.PeerId is { } peer
                ? peer != localPeer
                : address.ToString().StartsWith("/dnsaddr/", StringComparison.Ordinal))
            .Select(static address => address.ToString()).Distinct(),
    ];

    private static List<Multiaddr> ParseBootstrap(string list)
    {
        var addresses = new List<Multiaddr>();
        foreach (var item in list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (!Multiaddr.TryParse(item, out var address, out var error))
                throw new StartupException($"error parsing bootstrap multiaddress ({item})", error);
            addresses.Add(address);
        }

        return addresses;
    }
}
