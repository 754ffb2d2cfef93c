using Cluster.Model.Configuration;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>Creates the libp2p host of a cluster peer.</summary>
internal static class ClusterHostFactory
{
    /// <summary>Agent version of v1.1.6, which lacks the version there too.</summary>
    internal const string AgentVersion = "github.com/ipfs-cluster/ipfs-cluster@";

    /// <summary>Makes a host that does not listen yet.</summary>
    /// <param name="settings">Configuration.</param>
    /// <param name="time">Clock.</param>
    /// <param name="logger">Facility <c>swarm2</c>.</param>
    /// <param name="limits">Limits on what others may cost.</param>
    internal static Libp2pHost Create(PeeringOptions settings, TimeProvider time, ILogger logger, ResourceLimits limits)
    {
        var cluster = settings.Cluster;
        var marks = cluster.ConnectionManager;
        return new Libp2pHost(
            new Libp2p.HostOptions
            {
                Key = settings.Key,
                Listen = cluster.SupportedListenAddresses,
                Secret = cluster.Secret.IsEmpty ? null : NetworkSecret.FromBytes(cluster.Secret.Span),
                Announce = cluster.AnnounceAddresses,
                NoAnnounce = cluster.NoAnnounceAddresses,
                AgentVersion = AgentVersion,
                DialTimeout = cluster.DialPeerTimeout.ToTimeSpan(),

                // Behind a router that queues five seconds of traffic, a connection takes about 20.
                LateDialTimeout = TimeSpan.FromSeconds(45),
                HandshakeTimeout = TimeSpan.FromSeconds(30),
                Limits = limits,
                Connections = new ConnectionTrimOptions
                {
                    LowWater = marks.LowWater,
                    HighWater = marks.HighWater,
                    Grace = marks.GracePeriod.ToTimeSpan(),
                },

                // The round trip rarely changes. At the usual 30 seconds, its pings would be as many as all other frames of idle peers.
                Yamux = new YamuxOptions { RoundTripInterval = TimeSpan.FromMinutes(5), TargetBytesPerSecond = 160 << 20 },
                Transports = settings.Transports,
                Relay = true,
                DetourProtocol = "/cluster-micro/detour/1.0.0",
                PortMapping = true,
                Dns = settings.Dns,
                Time = time,
            },
            logger);
    }
}
