using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Libp2p;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Lifetime;

/// <summary>
/// Checks every <c>peer_watch_interval</c> whether this peer is still a member, and stops it if it was removed. In CRDT mode, where metrics determine the
/// members, it always is one.
/// </summary>
public sealed class PeersetWatcher(
    PeerId self, IConsensus consensus, ClusterLeaver departure, TimeSpan interval, ServiceContext service, IHostApplicationLifetime lifetime,
    ILogger logger) : IWorker
{
    /// <inheritdoc/>
    public string Name => "peerset-watcher";

    /// <inheritdoc/>
    public Pace FirstStep => consensus.HasExplicitPeerset ? Pace.After(interval) : Pace.Done;

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if ((await consensus.PeersAsync(cancellationToken)).Contains(self))
            return Pace.After(interval);
        ClusterLog.NoLongerInPeerset(logger);
        departure.MarkRemoved();
        service.ExitCode = ServiceContext.PeerLeftExitCode;
        lifetime.StopApplication();
        return Pace.Done;
    }
}
