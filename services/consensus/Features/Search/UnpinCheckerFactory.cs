using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>Creates the <see cref="UnpinChecker"/> of one call, and connects it to the trackers of all peers.</summary>
internal sealed class UnpinCheckerFactory(
    IConsensus consensus,
    IClusterDagReader dags,
    IPinTracker tracker,
    IRemotePeers remote,
    LocalPeer local,
    MetricCache metrics,
    SlowPeers slowPeers,
    TimeProvider timeProvider)
{
    public UnpinChecker Create() => new(consensus, dags, GetStatusAsync, GetName, slowPeers, timeProvider);

    private string GetName(PeerId peer) => metrics.PingOf(peer).PeerName is { Length: > 0 } name ? name : peer.ToString();

    private ValueTask<V1.PinInfo> GetStatusAsync(PeerId peer, Cid cid, CancellationToken cancellationToken) => peer == local.Id
        ? tracker.StatusAsync(cid, consensus.State.LastChangeOf(cid), cancellationToken)
        : remote.TrackerOf(peer).StatusAsync(cid, 0, cancellationToken);
}
