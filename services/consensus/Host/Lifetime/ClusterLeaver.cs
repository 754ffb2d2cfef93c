using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Lifetime;

/// <summary>
/// Leaves the cluster, because it is configured for shutdown or because this peer was removed. Accepted operations are written and announced first; then the
/// replica is removed, and the next start begins with an empty one.
/// </summary>
public sealed class ClusterLeaver(
    PeerId self, IConsensus consensus, DepartureGuard guard, ClusterOptions settings, Readiness readiness, ILogger logger) : IStopPreparation
{
    /// <summary>Time from the request to stop until the removal is given up. The supervisor ends the process some seconds later.</summary>
    internal static readonly TimeSpan DepartureTimeout = IStopPreparation.Timeout + TimeSpan.FromSeconds(5);

    private bool _leaves;
    private volatile bool _mayLeave;
    private long _stopRequestedAt;

    /// <summary>The clock for <see cref="DepartureTimeout"/>.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;

    /// <summary>Called if the peer was to leave a Raft cluster and could not, so that the others still count it as a member.</summary>
    public Action? OnFailure { get; init; }

    /// <summary>The others have removed this peer already.</summary>
    public void MarkRemoved() => _leaves = true;

    /// <summary>
    /// Decides to leave if configured, and if the peer was ready once: one that never was keeps its state. So does the last peer, because no other peer has the
    /// pinset, a peer with a last copy, and one without which the running members would be no majority.
    /// </summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (_leaves || !settings.LeaveOnShutdown || !readiness.IsReady)
            return;
        _stopRequestedAt = TimeProvider.GetTimestamp();
        try
        {
            if ((await consensus.PeersAsync(cancellationToken)).All(peer => peer == self))
            {
                ClusterLog.LastPeerStays(logger);
                return;
            }

            _mayLeave = await guard.PrepareLeaveAsync(cancellationToken);
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException)
        {
            PlacementLog.CopiesUncounted(logger, e.Message);
            if (consensus.HasExplicitPeerset)
                OnFailure?.Invoke();
        }
    }

    /// <summary>
    /// Leaves if <see cref="PrepareAsync"/> has decided so. Without a confirmed removal the peer keeps its data: it may still be a member,
    /// and the others rely on the entries and votes that it has stored.
    /// </summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        if (_leaves || !_mayLeave)
            return;
        var left = DepartureTimeout - TimeProvider.GetElapsedTime(_stopRequestedAt);
        using var deadline = new Deadline(left > TimeSpan.Zero ? left : TimeSpan.Zero, TimeProvider, cancellationToken);
        try
        {
            ClusterLog.Leaving(logger);

            // In CRDT mode membership ends with the metrics. v1.1.6 tries to leave nevertheless and logs the error.
            if (consensus.HasExplicitPeerset)
                await consensus.RemovePeerAsync(self, deadline.Token);
            _leaves = true;
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException)
        {
            var reason = e is ClusterException ? e.Message : "the removal was not confirmed in time";
            ClusterLog.LeavingFailed(
                logger,
                $"{reason}. This peer keeps its data and may still be a member: start it again, "
                + $"or run \"ipfs-cluster-ctl peers rm {self}\" on another peer");
            OnFailure?.Invoke();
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
