using Cluster.Consensus.Jobs;

namespace Cluster.Consensus.Placement;

/// <summary>Repins from a peer that was removed from the peerset, along the index of allocations and without waiting for slots.</summary>
public sealed class PeerRepinner(PlacementContext context) : IJobHandler
{
    /// <inheritdoc/>
    public IReadOnlyList<JobKind> Kinds => [JobKind.Removal];

    private bool IsEnabled => context.Options is { DisableRepinning: false, FollowerMode: false };

    /// <inheritdoc/>
    public bool ShouldStart(JobKey job)
    {
        if (context.Options.DisableRepinning)
            ClusterLog.RepinningDisabled(context.Logger, job.Peer);
        if (!IsEnabled || job.Peer == context.LocalPeer)
            return false;
        using var snapshot = context.Consensus.State.CreateSnapshot();
        using var held = snapshot.AllocatedTo(job.Peer);
        return held.MoveNext();
    }

    /// <inheritdoc/>
    public bool ShouldResume(JobKey job) => IsEnabled && !context.Consensus.IsMember(job.Peer);

    /// <inheritdoc/>
    public async Task<JobProgress> StepAsync(JobKey job, JobProgress progress, CancellationToken cancellationToken)
    {
        await context.Consensus.StateMergedAsync(cancellationToken);
        IndexPage page;
        using (var snapshot = context.Consensus.State.CreateSnapshot())
        using (var held = snapshot.AllocatedTo(job.Peer, progress.Cursor.Span))
            page = IndexPage.Read(held, static _ => true);

        var pins = await context.CountAsync(page.Cids, cancellationToken);
        var view = context.CreateView() with { IsRemoved = peer => peer == job.Peer, IsOverdue = static (_, _) => false };
        var moves = pins.Values.Select(pin => ReplicaPlanner.Plan(pin, view)).OfType<Move>();
        var started = await context.StartAsync([.. moves], cancellationToken);
        return page.Advance(progress, started.Count, pins.Count - started.Count);
    }
}
