using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Metrics;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Starts and stops reconnecting, metric gossip and joining. Uses a <see cref="ClusterNetwork"/>, which is disposed later because the last changes are still
/// announced.
/// </summary>
public sealed class PeeringManager : IAsyncDisposable
{
    private readonly PeeringOptions _settings;
    private readonly IConsensus _consensus;

    /// <param name="network">The network.</param>
    /// <param name="settings">Configuration.</param>
    /// <param name="consensus">Receives trusted and joining peers.</param>
    /// <param name="remote">Asks other peers to add this one.</param>
    /// <param name="tracker">Recovers local pins after a join.</param>
    /// <param name="latest">Determines the members.</param>
    /// <param name="connectDaemons">Connects this peer's IPFS daemon to those of the members, some time after a join.</param>
    /// <param name="time">Clock.</param>
    /// <param name="loggers">Creates the loggers.</param>
    public PeeringManager(
        ClusterNetwork network, PeeringOptions settings, IConsensus consensus, IRemotePeers remote, IPinTracker tracker, MetricCache latest,
        Func<CancellationToken, Task> connectDaemons, TimeProvider time, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(network);
        _settings = settings;
        _consensus = consensus;
        Network = network;
        Peerstore = new PeerstoreManager(network.Host, settings, loggers.CreateLogger("pstoremgr")) { IsTrusted = consensus.IsTrusted };
        Reconnector = new PeerReconnector(network, Peerstore, settings, () => latest.Latest("ping").Select(m => m.Peer), loggers);
        Metrics = new MetricGossip(network, latest, consensus.IsTrusted, settings.PingLife, time, loggers);
        Bandwidth = new BandwidthMeter(() => network.Host.Traffic, time);
        Joining = new ClusterJoiner(network, Peerstore, Reconnector, Metrics, settings, consensus, remote, tracker, connectDaemons, loggers);
        Reconnector.PeerConnected += peer => Metrics.AddTemporaryPing(peer, settings.PingLife);
    }

    /// <summary>Host, gossip, exchange of blocks.</summary>
    public ClusterNetwork Network { get; }

    /// <summary>Known peers and their addresses.</summary>
    public PeerstoreManager Peerstore { get; }

    /// <summary>Stays connected.</summary>
    public PeerReconnector Reconnector { get; }

    /// <summary>Metrics, out and in.</summary>
    public MetricGossip Metrics { get; }

    /// <summary>Bytes carried.</summary>
    public BandwidthMeter Bandwidth { get; }

    /// <summary>Joins other peers' clusters.</summary>
    public ClusterJoiner Joining { get; }

    /// <summary>Listens, then begins all the rest. Waits for no other peer.</summary>
    /// <exception cref="Cluster.Hosting.StartupException">No address can be listened on.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (_settings.TrustBootstrap)
        {
            foreach (var peer in _settings.Bootstrap.Select(a => a.PeerId).OfType<PeerId>())
                _consensus.Trust(peer);
        }

        Metrics.Start();
        await Network.StartAsync(cancellationToken);
        Reconnector.Start();
        Joining.Bootstrap();
    }

    /// <summary>Stops everything that opens connections, and saves the peerstore file if the peer was ready once.</summary>
    public async Task StopAsync(bool save, CancellationToken cancellationToken)
    {
        await Joining.DisposeAsync();
        await Reconnector.DisposeAsync();
        await Network.StopDiscoveryAsync();
        if (save)
            await Peerstore.SaveAsync(cancellationToken);
    }

    /// <summary>Ends the rest, the network too.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync(save: false, CancellationToken.None);
        await Metrics.DisposeAsync();
        Bandwidth.Dispose();
        await Network.DisposeAsync();
    }
}
