using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Crdt;
using Ipld;
using Libp2p;
using Libp2p.Bitswap;
using Libp2p.Pubsub;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>The protocols of CRDT mode: heads by gossipsub and on connection, DAG nodes by bitswap and as streams of ancestors.</summary>
public sealed class CrdtNetwork : ICrdtNetwork, IHostObserver, IAsyncDisposable
{
    private readonly ClusterNetwork _network;
    private readonly ICrdtReplica _replica;
    private readonly PubsubSubscription _broadcasts;
    private readonly BitswapExchange _exchange;
    private readonly HeadsProtocol _heads;
    private readonly HeadsAnnouncer _announcer;
    private readonly IDisposable _observing;
    private readonly Task _reading;

    /// <summary>Serves a replica on a network that has not started yet. The network disposes of this object.</summary>
    public CrdtNetwork(ClusterNetwork network, ICrdtReplica replica, string clusterName, OperationKinds kinds, ILoggerFactory loggers)
    {
        _network = network;
        _replica = replica;
        HeadsTopic = PubsubTopics.Heads(clusterName);
        network.Gossip.SetValidator(HeadsTopic, (_, author) => replica.IsTrusted(author) ? Validation.Accept : Validation.Reject);
        _broadcasts = network.Gossip.Subscribe(HeadsTopic);
        _announcer = new HeadsAnnouncer(message => network.Gossip.Publish(HeadsTopic, message), network.Host.Options.Time);
        _exchange = new BitswapExchange(network.Host, new RecentBlockCache(replica.Blocks), logger: loggers.CreateLogger("bitswap"));
        Ancestors = new AncestorProtocol(network.Host, replica, loggers.CreateLogger("crdt"));
        _heads = new HeadsProtocol(network.Host, replica, loggers.CreateLogger("crdt"));

        // Other peers receive a strengthening or an automatic write as a pin with a field that they may skip, and an expiry as an unpin.
        StateOperationKind[] readable =
        [
            StateOperationKind.Reallocate, StateOperationKind.Strengthen, StateOperationKind.Recompute, StateOperationKind.FailRequest,
            StateOperationKind.Expire,
        ];
        Capabilities = new PeerCapabilities(network.Host, kinds with { Assumed = [.. kinds.Assumed, .. readable] });
        _observing = network.Host.Observe(this);
        _reading = ReadBroadcastsAsync();
        network.Attach(this);
    }

    /// <summary>The topic of the pinset's heads.</summary>
    public string HeadsTopic { get; }

    /// <inheritdoc/>
    public PeerCapabilities Capabilities { get; }

    /// <inheritdoc/>
    public bool KnowsPeers =>
        _network.Host.Peerstore.PeersWithAddresses().Concat(_network.Host.ConnectedPeers).Any(peer => peer != _network.Host.Id);

    internal AncestorProtocol Ancestors { get; }

    /// <inheritdoc/>
    public Task<IReadOnlyList<byte[]>?> RequestHeadsAsync(CancellationToken cancellationToken) => _heads.RequestAllAsync(cancellationToken);

    /// <inheritdoc/>
    public void Announce(ReadOnlyMemory<byte> message) => _announcer.Announce(message);

    /// <inheritdoc/>
    public async Task<ReadOnlyMemory<byte>> FetchAsync(Cid block, PeerId? announcedBy, CancellationToken cancellationToken) =>
        await (announcedBy is { } peer && peer != _network.Host.Id
            ? _exchange.GetAsync(block, peer, cancellationToken)
            : _exchange.GetAsync(block, cancellationToken));

    /// <inheritdoc/>
    public IAncestorReader? ReadAncestors(IReadOnlyCollection<BlockId> blocks, PeerId? announcedBy) => Ancestors.Read(blocks, announcedBy);

    /// <inheritdoc/>
    public void Stored(IReadOnlyCollection<BlockId> blocks) => _exchange.NotifyNewBlocks(blocks.Select(block => block.ToCid()));

    /// <summary>Keeps connections to peers that are trusted by name. If all peers are trusted, none is preferred.</summary>
    public void OnConnected(PeerConnection connection)
    {
        if (_replica.IsTrustedByName(connection.RemotePeer))
            _network.Protect(connection.RemotePeer);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _announcer.Dispose();
        _broadcasts.Dispose();
        _observing.Dispose();
        Capabilities.Dispose();
        await _reading;
        await _heads.DisposeAsync();
        Ancestors.Dispose();
        await _exchange.DisposeAsync();
    }

    /// <summary>Passes broadcast heads to the replica until the subscription ends.</summary>
    private async Task ReadBroadcastsAsync()
    {
        await foreach (var message in _broadcasts.Messages.ReadAllAsync(CancellationToken.None))
        {
            if (PeerId.TryFromBytes(message.From.Span, out var author, out _))
                _replica.HeadsAnnounced(author, message.Data);
        }
    }
}
