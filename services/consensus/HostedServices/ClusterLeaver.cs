using Cluster.Consensus.Peerset;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Lifetime;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.HostedServices;

/// <summary>
/// Leaves the cluster, because it is configured for shutdown or because this peer was removed. Accepted operations are written and announced first; then the
/// replica is removed, and the next start begins with an empty one.
/// </summary>
public sealed class ClusterLeaver(
    PeerId self, IConsensus consensus, DepartureGuard guard, ClusterOptions settings, Readiness readiness, ILogger logger) : IStopPreparation
{
    private bool _leaves;
    private volatile bool _mayLeave;

    /// <summary>The others have removed this peer already.</summary>
    public void MarkRemoved() => _leaves = true;

    /// <summary>
    /// Decides to leave if configured, and if the peer was ready once: one that never was keeps its state. So does the last peer, because no other peer has the
    /// pinset, and a peer with a last copy.
    /// </summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (_leaves || !settings.LeaveOnShutdown || !readiness.IsReady)
            return;
        try
        {
            if ((await consensus.PeersAsync(cancellationToken)).All(peer => peer == self))
            {
                ClusterLog.LastPeerStays(logger);
                return;
            }

            var lastCopies = await guard.PrepareLeaveAsync(cancellationToken);
            _mayLeave = lastCopies == 0;
            if (lastCopies > 0)
                PlacementLog.LastCopiesStay(logger, lastCopies);
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException)
        {
            PlacementLog.CopiesUncounted(logger, e.Message);
        }
    }

    /// <summary>Leaves if <see cref="PrepareAsync"/> has decided so.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        if (_leaves || !_mayLeave)
            return;
        try
        {
            _leaves = true;
            ClusterLog.Leaving(logger);

            // In CRDT mode membership ends with the metrics. v1.1.6 tries to leave nevertheless and logs the error.
            if (consensus.HasExplicitPeerset)
                await consensus.RemovePeerAsync(self, cancellationToken);
        }
        catch (ClusterException e)
        {
            ClusterLog.LeavingFailed(logger, e.Message);
        }
    }

    /// <summary>Removes the replica of a peer that left; when nothing writes to it any more.</summary>
    public async Task FinishAsync(CancellationToken cancellationToken)
    {
        if (!_leaves)
            return;
        await consensus.CleanAsync(cancellationToken);
        ClusterLog.Left(logger);
    }
}
