using Cluster.Consensus.Metrics;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Repins from a failed or removed peer, along the index of allocations.</summary>
public sealed class PeerRepinner(
    PeerId self, IConsensus consensus, PinPlanner planner, ClosestPeerSelector responsibility, MetricCache metrics, ClusterOptions settings,
    ILogger logger) : IJobHandler
{
    /// <summary>Maximum number of failed pins that are logged individually; of the others only the number is.</summary>
    private const int FailuresNamed = 100;

    /// <inheritdoc/>
    public IReadOnlyList<JobKind> Kinds => [JobKind.Failover, JobKind.Removal];

    private bool IsEnabled => !settings.DisableRepinning && !settings.FollowerMode;

    /// <inheritdoc/>
    public bool ShouldStart(JobKey job)
    {
        if (settings.DisableRepinning)
            ClusterLog.RepinningDisabled(logger, job.Peer);
        if (!IsEnabled || job.Peer == self)
            return false;
        using var snapshot = consensus.State.CreateSnapshot();
        using var held = snapshot.AllocatedTo(job.Peer);
        return held.MoveNext();
    }

    /// <inheritdoc/>
    public bool ShouldResume(JobKey job) =>
        IsEnabled && (!consensus.IsMember(job.Peer) || (job.Kind == JobKind.Failover && !metrics.IsServing(job.Peer)));

    /// <inheritdoc/>
    public async Task<JobProgress> StepAsync(JobKey job, JobProgress progress, CancellationToken cancellationToken)
    {
        var (peer, removed) = (job.Peer, job.Kind == JobKind.Removal);
        var acts = removed ? static _ => true : await responsibility.DetermineAsync(peer, cancellationToken);
        IndexPage page;
        using (var snapshot = consensus.State.CreateSnapshot())
        using (var held = snapshot.AllocatedTo(peer, progress.Cursor.Span))
            page = IndexPage.Read(held, acts);

        var batch = new List<Reallocation>();
        var failed = 0;
        foreach (var cid in page.Cids)
        {
            // Between the listing and now it may have been unpinned or re-allocated.
            if (consensus.State.Find(cid) is not { } stored || !stored.IsAllocatedTo(peer))
                continue;
            try
            {
                if (planner.PlanRepin(stored, [peer], permanently: removed) is { } pin)
                    batch.Add(new Reallocation(stored, pin.Allocations!) { LeavingPeers = pin.LeavingPeers });
            }
            catch (ClusterException e)
            {
                if (progress.Failed + ++failed <= FailuresNamed)
                    ClusterLog.RepinFailed(logger, cid, peer, e.Message);
            }
        }

        var written = await new Reallocator(consensus).CommitAsync(batch, cancellationToken);
        foreach (var reallocation in written)
            ClusterLog.Repinned(logger, reallocation.Stored.Cid, peer);
        progress = page.Advance(progress, written.Count, failed);
        if (progress is { Cursor.IsEmpty: true, Failed: > FailuresNamed })
            ClusterLog.MoreRepinsFailed(logger, progress.Failed - FailuresNamed, peer);
        return progress;
    }
}
