using Cluster.Consensus.Clients;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Peerset;

/// <summary>Removes a peer from the peerset once its last copies are safe, and then repins what is still allocated to it.</summary>
public sealed class PeerRemover(
    PeerId self, IConsensus consensus, IRemotePeers remote, JobRunner jobs, MetricCache metrics, ClusterOptions settings,
    DepartureGuard guard, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>
    /// Time that the caller waits for the repinning. It is below the deadline of the call, and below the time that a peer which removed
    /// itself gives its calls at shutdown: a completed removal must not look like a failed one.
    /// </summary>
    public static readonly TimeSpan RepinningTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Removes a peer. Returns when its pins are repinned, or after <see cref="RepinningTimeout"/> while that goes on.</summary>
    /// <exception cref="ClusterException">The peer holds a last copy, or the consensus did not confirm the removal.</exception>
    public async Task RemoveAsync(PeerId peer, bool force, CancellationToken cancellationToken)
    {
        if (!force)
            await guard.PrepareRemovalAsync(peer, cancellationToken);

        // The local peer can write no more afterwards.
        if (peer == self && consensus.HasExplicitPeerset)
            await guard.ForgetAsync(peer, cancellationToken);
        await consensus.RemovePeerAsync(peer, cancellationToken);
        if (!consensus.HasExplicitPeerset)
            return;

        // A caller that goes away now does not keep the repinning from starting.
        using var timeout = new Deadline(RepinningTimeout, timeProvider, CancellationToken.None);
        try
        {
            if (peer == self && !settings.DisableRepinning && !settings.FollowerMode)
                await HandOverAsync(timeout.Token);
            else
                await Task.WhenAll(jobs.RunAsync(new JobKey(JobKind.Removal, peer), timeout.Token), guard.ForgetAsync(peer, timeout.Token));
        }
        catch (OperationCanceledException) when (timeout.HasExpired)
        {
            PlacementLog.RepinningUnconfirmed(logger, peer, $"not completed within {RepinningTimeout.TotalSeconds} s");
        }
        catch (ClusterException e)
        {
            // The coordinator's scan finds the pins.
            PlacementLog.RepinningUnconfirmed(logger, peer, e.Message);
        }
    }

    /// <summary>Ends the repinning from a peer that is a member again.</summary>
    public Task CancelRepinningAsync(PeerId peer, CancellationToken cancellationToken) =>
        jobs.CancelAsync(new JobKey(JobKind.Removal, peer), cancellationToken);

    /// <summary>Has a member repeat the removal of the local peer, which can write no more. That member then only repins.</summary>
    private async Task HandOverAsync(CancellationToken cancellationToken)
    {
        var leader = consensus.Leader;
        var members = (await consensus.PeersAsync(cancellationToken)).Where(peer => peer != self);
        var member = members.OrderByDescending(peer => peer == leader).ThenByDescending(metrics.IsServing).FirstOrDefault();
        if (!member.IsDefined)
            throw new ClusterException(ClusterErrorKind.Unavailable, "no other member is known");
        await remote.RemoveAsync(member, self, cancellationToken);
    }
}
