using Cluster.Contracts;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Bounds the history.</content>
public sealed partial class CrdtConsensus
{
    private StateFetcher? _states;
    private volatile ILegacyPeers? _legacyPeers;

    /// <summary>The peers that need all history; null before <see cref="StartHistory(Libp2pHost)"/>.</summary>
    internal LegacyPeerWatcher? LegacyPeers { get; private set; }

    internal long StateMerges => _states?.Merges ?? 0;

    /// <inheritdoc/>
    public Task StateMergedAsync(CancellationToken cancellationToken) => _writer.WhenStateMerged.WaitAsync(cancellationToken);

    /// <summary>Forgets a departed peer that keeps the limit of the history from being applied. Members cannot be removed.</summary>
    public Task RemovePeerAsync(PeerId peer, CancellationToken cancellationToken) =>
        _settings.MaxHistoryBytes > 0 && !_getMembers().Contains(peer) && LegacyPeers?.TryForget(peer) == true
            ? Task.CompletedTask
            : throw new ClusterException(
                ClusterErrorKind.FailedPrecondition, ErrorCause.PeerNotRemovable, "crdt consensus component cannot remove peers");

    /// <summary>Serves and merges states, and deletes blocks. Once, after <see cref="Start"/> and before the host listens.</summary>
    internal void StartHistory(Libp2pHost host)
    {
        var protocol = new StateProtocol(host, State, IsTrusted, _logger);
        protocol.Serve();
        host.Handle(Replication.UpdateClearing.Protocol, static (_, _) => Task.CompletedTask, maxInboundPerPeer: 1);
        LegacyPeers = new LegacyPeerWatcher(host, State, IsTrusted, _getMembers, _logger);
        var observing = host.Observe(LegacyPeers);
        StartHistory(protocol, LegacyPeers);
        _loops = ObserveAsync(_loops, observing);

        static async Task ObserveAsync(Task loops, IDisposable observation)
        {
            using (observation)
                await loops;
        }
    }

    /// <summary>Merges states and deletes blocks, whatever the network is. Once, after <see cref="Start"/>.</summary>
    internal void StartHistory(IStateExchange exchange, ILegacyPeers legacyPeers)
    {
        _exchange = exchange;
        _legacyPeers = legacyPeers;
        var dependencies = new HistoryDependencies(State, _writer, legacyPeers, _settings, _random, _logger);
        _states = new StateFetcher(dependencies, exchange, _fetcher!);
        var trimmer = new HistoryTrimmer(dependencies, exchange);
        _loops = Task.WhenAll(_loops, Workers.RunAsync(_states, _stop.Token), Workers.RunAsync(trimmer, _stop.Token));
    }
}
