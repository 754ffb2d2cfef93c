using System.Net;

namespace Libp2p.Mdns;

/// <summary>Parameters of discovery; the defaults are those of an IPFS Cluster peer.</summary>
public sealed record MdnsOptions
{
    /// <summary>Service name of IPFS Cluster peers.</summary>
    public const string ClusterService = "_ipfs-cluster-discovery._udp";

    /// <summary>Name of the service; peers of another service are not found.</summary>
    public string Service { get; init; } = ClusterService;

    /// <summary>Port of multicast DNS.</summary>
    public int Port { get; init; } = 5353;

    /// <summary>Multicast groups.</summary>
    public IReadOnlyList<IPAddress> Groups { get; init; } = [IPAddress.Parse("224.0.0.251"), IPAddress.Parse("ff02::fb")];

    /// <summary>Local addresses of the interfaces to use; none for all on which the host can be reached, also those that appear later.</summary>
    public IReadOnlyList<IPAddress> Interfaces { get; init; } = [];

    /// <summary>Time between probes.</summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Time between announcements.</summary>
    public TimeSpan AnnounceInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Delay between the first two queries; it increases to <see cref="MaxQueryInterval"/>.</summary>
    public TimeSpan QueryInterval { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>Maximum delay between queries.</summary>
    public TimeSpan MaxQueryInterval { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Timeout for dialling a discovered peer.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether found peers are dialled, or only noted in the peerstore.</summary>
    public bool Dial { get; init; } = true;

    /// <summary>Maximum number of concurrent dials; other peers are dialled when they respond to the next query.</summary>
    public int MaxDials { get; init; } = 8;
}
