using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Keeps a peer from taking the last copy of a pin, or the majority of Raft, out of the cluster. Thread-safe.</summary>
public sealed class DepartureGuard(
    PeerId localPeer, IConsensus consensus, MetricCache metrics, StopCheckFactory stopChecks, PlacementReader placement,
    ClusterJobWriter jobWriter, ClusterOptions options, TimeProvider timeProvider, ILogger logger, MoveSurvey survey,
    RemainingMajority majority)
{
    /// <summary>Time for the drain at shutdown.</summary>
    public static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MinPollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly WorkRest PollRest = new(4) { Max = TimeSpan.FromMinutes(1) };

    /// <summary>Time for which a removal waits although no further copy gets verified and no byte gets hashed.</summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    private bool Drains => options is { DisableRepinning: false, FollowerMode: false };

    /// <summary>Drains a live member if repinning is on. If that cannot save every last copy, nothing is moved.</summary>
    /// <exception cref="ClusterException">The peer holds a last copy or is needed for a majority, or its drain was cancelled.</exception>
    public async Task PrepareRemovalAsync(PeerId peer, CancellationToken cancellationToken)
    {
        // The consensus has its own response to these.
        if (!consensus.HasExplicitPeerset || !consensus.IsMember(peer) || (await consensus.PeersAsync(cancellationToken)).Count == 1)
            return;
        await consensus.SynchronizeAsync(cancellationToken);
        if (Drains && metrics.IsServing(peer))
        {
            var report = await survey.SurveyDepartureAsync(peer, cancellationToken);
            ThrowIfAny(peer, report.BlockedLastCopies);
            if (!IsMoved(report))
            {
                await ThrowIfNeededForMajorityAsync(peer, null, cancellationToken);
                await jobWriter.SetAsync(ClusterJobType.Drain, peer, null, cancellationToken);
                await consensus.SynchronizeAsync(cancellationToken);
                if (!(await WaitAsync(peer, static report => !report.Ordered || IsMoved(report), cancellationToken)).Ordered)
                    throw new ClusterException(ClusterErrorKind.FailedPrecondition, $"{peer} stays a member: its drain was cancelled");
            }
        }

        await ThrowIfNeededForMajorityAsync(peer, await VerifyOtherCopiesAsync(peer, cancellationToken), cancellationToken);

        static bool IsMoved(V1.MoveReport report) => report is { Queued: 0, Fetching: 0, Confirming: 0 };
    }

    /// <summary>Drains the local peer for a limited time if repinning is on; returns whether it may leave, and logs why not.</summary>
    public async Task<bool> PrepareLeaveAsync(CancellationToken cancellationToken)
    {
        // The others do not report their copies to a follower.
        if (options.FollowerMode)
            return await LeavesMajorityAsync(null, cancellationToken);
        var local = localPeer;
        using var deadline = new Deadline(LeaveTimeout, timeProvider, cancellationToken);
        try
        {
            await consensus.SynchronizeAsync(deadline.Token);
            if (Drains && !IsFetched(await survey.SurveyDepartureAsync(local, deadline.Token)))
            {
                if (!await LeavesMajorityAsync(null, deadline.Token))
                    return false;

                // It expires, so that a peer that is killed now does not come back drained.
                if (placement.FindJob(ClusterJobType.Drain, local) is null)
                    await jobWriter.SetAsync(ClusterJobType.Drain, local, LeaveTimeout, deadline.Token);
                await WaitAsync(local, IsFetched, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            PlacementLog.DrainIncomplete(logger, LeaveTimeout.TotalSeconds);
        }

        var check = await CheckStopAsync(local, TimeSpan.Zero, cancellationToken);
        if (consensus.State.Jobs.All.Any(job => job is { Type: ClusterJobType.Drain, Until: not null } && job.Peer == local))
            await jobWriter.RemoveAsync(ClusterJobType.Drain, local, cancellationToken);
        if (check.LastCopies > 0)
            PlacementLog.LastCopiesStay(logger, check.LastCopies);
        return check.LastCopies == 0 && await LeavesMajorityAsync(check, cancellationToken);

        // Confirmations take release_delay, which is longer than a shutdown. The others make the second writes.
        static bool IsFetched(V1.MoveReport report) => report is { Queued: 0, Fetching: 0 };
    }

    /// <summary>Removes the jobs of a departed peer, so that it takes copies if it joins again.</summary>
    public async Task ForgetAsync(PeerId peer, CancellationToken cancellationToken)
    {
        await jobWriter.RemoveAsync(ClusterJobType.Drain, peer, cancellationToken);
        await jobWriter.RemoveAsync(ClusterJobType.Maintenance, peer, cancellationToken);
    }

    private static void ThrowIfAny(PeerId peer, long lastCopies)
    {
        if (lastCopies > 0)
        {
            throw new ClusterException(
                ClusterErrorKind.FailedPrecondition,
                $"{peer} holds the last copy of {lastCopies} pins; move them with \"peers drain --wait\", or give them up with --force")
                .WithCause(ErrorCause.HoldsLastCopies, ("peer", peer), ("count", lastCopies));
        }
    }

    private async Task ThrowIfNeededForMajorityAsync(PeerId peer, CensusSummary? census, CancellationToken cancellationToken)
    {
        if (await majority.FindObstacleAsync(peer, census, cancellationToken) is { } obstacle)
        {
            var text = $"{peer} stays a member: {obstacle.Message}";
            throw new ClusterException(obstacle.Kind, obstacle.Cause, text) { Facts = obstacle.Facts };
        }
    }

    private async Task<bool> LeavesMajorityAsync(CensusSummary? census, CancellationToken cancellationToken)
    {
        if (await majority.FindObstacleAsync(localPeer, census, cancellationToken) is not { } obstacle)
            return true;
        PlacementLog.MajorityStays(logger, obstacle.Message);
        return false;
    }

    /// <summary>A departure ends the cluster peer, but not an IPFS daemon that it shares with another one.</summary>
    private Task<CensusSummary> CheckStopAsync(PeerId peer, TimeSpan waited, CancellationToken cancellationToken) =>
        stopChecks.Create(new StopCheckOptions { IsDrain = true, Waited = waited })
            .CountAsync(new CensusQuery { Leaving = [peer], LosesIpfsDaemons = false, Refresh = true }, cancellationToken);

    /// <summary>Waits until every pin of the peer has a confirmed copy elsewhere, for as long as the others make progress.</summary>
    private async Task<CensusSummary> VerifyOtherCopiesAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var began = timeProvider.GetTimestamp();
        var fewest = long.MaxValue;
        var hashed = 0L;
        var progressAt = began;
        while (true)
        {
            var check = await CheckStopAsync(peer, timeProvider.GetElapsedTime(began), cancellationToken);
            ThrowIfAny(peer, check.LastCopies - check.Verifying);
            if (check.Verifying == 0)
                return check;
            if (check.Verifying < fewest || check.HashedBytes > hashed)
                progressAt = timeProvider.GetTimestamp();
            fewest = Math.Min(fewest, check.Verifying);
            hashed = check.HashedBytes;
            if (timeProvider.GetElapsedTime(progressAt) >= StallTimeout)
            {
                throw new ClusterException(
                    ClusterErrorKind.FailedPrecondition,
                    $"{peer} may hold the last copy of {check.Verifying} pins, whose other copies are still being hashed; "
                    + "repeat the command, or skip the check with --force")
                    .WithCause(ErrorCause.HoldsLastCopies, ("peer", peer), ("count", check.Verifying), ("verifying", "true"));
            }
        }
    }

    private async Task<V1.MoveReport> WaitAsync(PeerId peer, Func<V1.MoveReport, bool> isEnough, CancellationToken cancellationToken)
    {
        while (true)
        {
            var started = timeProvider.GetTimestamp();
            var report = await survey.SurveyDepartureAsync(peer, cancellationToken);
            if (isEnough(report))
                return report;
            await Task.Delay(MinPollInterval + PollRest.After(timeProvider.GetElapsedTime(started)), timeProvider, cancellationToken);
        }
    }
}
