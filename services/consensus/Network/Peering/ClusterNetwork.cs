using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Libp2p;
using Libp2p.AutoNat;
using Libp2p.Kademlia;
using Libp2p.Mdns;
using Libp2p.Pubsub;
using Libp2p.Relay;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>
/// The libp2p side of a cluster peer that both modes share: host, gossipsub, DHT and mDNS.
/// </summary>
public sealed class ClusterNetwork : IAsyncDisposable
{
    /// <summary>Tag that protects connections to trusted peers from trimming.</summary>
    private const string TrustTag = "trusted";

    private readonly PeeringOptions _settings;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly HostResourceLimits _limits;
    private IAsyncDisposable? _attached;
    private MdnsDiscovery? _discovery;
    private readonly IDisposable _watching;
    private readonly SharedIdentityProtocol _sharedIdentities;
    private readonly AutoNatService _autoNat;
    private int _disposed;

    /// <summary>Makes the host and its protocols; nothing listens before <see cref="StartAsync"/>.</summary>
    public ClusterNetwork(PeeringOptions settings, TimeProvider time, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(settings);
        _settings = settings;
        _loggers = loggers;
        _logger = loggers.CreateLogger("cluster");
        Workers = new WorkerRunner(Failures.IsExpected, time, _logger);
        _limits = HostResourceLimits.Compute(settings.Cluster);
        Host = ClusterHostFactory.Create(settings, time, loggers.CreateLogger("swarm2"), _limits.Limits);
        Gossip = new Gossipsub(Host, GossipsubOptionsFactory.Options(settings.Cluster), loggers.CreateLogger("pubsub"));
        Dht = new KademliaDht(Host, logger: loggers.CreateLogger("dht"));
        WanDht = new KademliaDht(Host, KademliaOptions.Wan, loggers.CreateLogger("dht"));
        Host.FindPeer = FindPeerAsync;
        _autoNat = new AutoNatService(Host);
        Relay = settings.Cluster.EnableRelayHop ? new RelayService(Host) : null;
        Misconfigurations = new MisconfigurationLogger(Host.Id, time, _logger);
        _watching = Host.Observe(Misconfigurations);
        _sharedIdentities = new SharedIdentityProtocol(Host, other => Misconfigurations.OnIdentityShared(Host.Id, [other]), _logger);
    }

    /// <summary>The host: connections, streams, addresses.</summary>
    public Libp2pHost Host { get; }

    /// <summary>Runs the background work. A peer sets the runner of its service, so that its metrics show these workers too.</summary>
    public WorkerRunner Workers { get; init; }

    /// <summary>Gossip on the cluster's topics.</summary>
    public Gossipsub Gossip { get; }

    /// <summary>Finds addresses of peers.</summary>
    public KademliaDht Dht { get; }

    /// <summary>The same among peers with public addresses: those of v1.1.6 that meet through the internet find each other only there.</summary>
    public KademliaDht WanDht { get; }

    /// <summary>Relays for other peers; null without <c>cluster.enable_relay_hop</c>.</summary>
    public RelayService? Relay { get; }

    /// <summary>The addresses at which this peer is to be reached, each with <c>/p2p/</c>.</summary>
    public IReadOnlyList<Multiaddr> Addresses => [.. Host.AnnouncedAddresses().Select(a => a.WithPeer(Host.Id))];

    internal MisconfigurationLogger Misconfigurations { get; }

    /// <summary>Takes over the protocols of a mode, to end them before gossipsub and the host. Before the start.</summary>
    public void Attach(IAsyncDisposable protocols) => _attached = protocols;

    /// <summary>Listens, and lets the protocols run. Waits for no other peer.</summary>
    /// <exception cref="StartupException">No address can be listened on.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (_limits.Memory > 0)
            PeeringLog.LimitsOn(_logger, _limits.Memory, _limits.Descriptors);
        else
            PeeringLog.LimitsOff(_logger);
        if (Host.Options.Listen.Count == 0)
            throw new StartupException("creating libp2p host", "failed to listen on any addresses: cluster.listen_multiaddress names none of TCP");
        try
        {
            await Host.StartAsync(cancellationToken);
        }
        catch (TransportException e)
        {
            throw new StartupException("creating libp2p host", $"failed to listen on any addresses: {e.Message}", e);
        }

        if (_settings.Cluster.MdnsInterval > Model.GoDuration.Zero)
            _discovery = MdnsDiscovery.Start(Host, logger: _loggers.CreateLogger("mdns"));
    }

    /// <summary>Protects connections to a peer that is trusted now.</summary>
    public void Protect(PeerId peer) => Host.Protect(peer, TrustTag);

    /// <summary>Stops discovery, so that no new connections start. The rest continues until <see cref="DisposeAsync"/>.</summary>
    public async Task StopDiscoveryAsync()
    {
        if (Interlocked.Exchange(ref _discovery, null) is { } discovery)
            await discovery.DisposeAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        await StopDiscoveryAsync();
        _watching.Dispose();
        if (_attached is not null)
            await _attached.DisposeAsync();
        await Gossip.DisposeAsync();
        Relay?.Dispose();
        _autoNat.Dispose();
        await _sharedIdentities.DisposeAsync();
        await WanDht.DisposeAsync();
        await Dht.DisposeAsync();
        await Host.DisposeAsync();
    }

    private async Task<IReadOnlyList<Multiaddr>> FindPeerAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var found = await Task.WhenAll(Dht.FindPeerAsync(peer, cancellationToken), WanDht.FindPeerAsync(peer, cancellationToken));
        return [.. found.SelectMany(static addresses => addresses).Distinct()];
    }
}
