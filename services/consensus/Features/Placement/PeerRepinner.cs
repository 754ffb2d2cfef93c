using Cluster.Consensus.Census;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Repins from a peer that was removed from the peerset, along the index of allocations and without waiting for slots.</summary>
public sealed class PeerRepinner(
    PeerId localPeer, IConsensus consensus, ICopyCensus census, PlacementReader placement, MoveCommitter committer, ClusterOptions options,
    ILogger logger) : IJobHandler
{
    /// <inheritdoc/>
    public IReadOnlyList<JobKind> Kinds => [JobKind.Removal];

    private bool IsEnabled => options is { DisableRepinning: false, FollowerMode: false };

    /// <inheritdoc/>
    public bool ShouldStart(JobKey job)
    {
        if (options.DisableRepinning)
            ClusterLog.RepinningDisabled(logger, job.Peer);
        if (!IsEnabled || job.Peer == localPeer)
            return false;
        using var snapshot = consensus.State.CreateSnapshot();
        using var held = snapshot.AllocatedTo(job.Peer);
        return held.MoveNext();
    }

    /// <inheritdoc/>
    public bool ShouldResume(JobKey job) => IsEnabled && !consensus.IsMember(job.Peer);

    /// <inheritdoc/>
    public async Task<JobProgress> StepAsync(JobKey job, JobProgress progress, CancellationToken cancellationToken)
    {
        await consensus.StateMergedAsync(cancellationToken);
        IndexPage page;
        using (var snapshot = consensus.State.CreateSnapshot())
        using (var held = snapshot.AllocatedTo(job.Peer, progress.Cursor.Span))
            page = IndexPage.Read(held, static _ => true);

        var pins = await census.CountAsync(page.Cids, cancellationToken);
        var view = placement.CreateView() with { IsRemoved = peer => peer == job.Peer, IsOverdue = static (_, _) => false };
        var moves = pins.Values.Select(pin => ReplicaPlanner.Plan(pin, view)).OfType<Move>();
        var started = await committer.StartAsync([.. moves], cancellationToken);
        return page.Advance(progress, started.Count, pins.Count - started.Count);
    }
}
