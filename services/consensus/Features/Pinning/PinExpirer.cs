using Cluster.Consensus.Jobs;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Unpins expired pins along the index of expiries, so that the cost depends on their number alone.</summary>
/// <param name="consensus">The pinset.</param>
/// <param name="unpins">Plans the unpins.</param>
/// <param name="responsibility">Selects the pins that this peer handles.</param>
/// <param name="settings">Configuration.</param>
/// <param name="timeProvider">Clock.</param>
/// <param name="gate">Tells the time that a majority has reached, and commits the unpins.</param>
/// <param name="logger">Facility <c>cluster</c>.</param>
public sealed class PinExpirer(
    IConsensus consensus, UnpinPlanner unpins, ClosestPeerSelector responsibility, ClusterOptions settings, TimeProvider timeProvider,
    RemovalGate gate, ILogger logger) : IJobHandler
{
    /// <summary>Operations from which on a commit is made within a step: a sharded pin has one for each shard.</summary>
    private const int MaxOperations = 1000;

    /// <inheritdoc/>
    public IReadOnlyList<JobKind> Kinds => [JobKind.Expiry];

    /// <inheritdoc/>
    public bool ShouldStart(JobKey job)
    {
        if (settings.FollowerMode)
            return false;
        using var snapshot = consensus.State.CreateSnapshot();
        using var expired = snapshot.ExpiringBefore(GoTime.Now(timeProvider).UnixSeconds);
        return expired.MoveNext();
    }

    /// <inheritdoc/>
    public bool ShouldResume(JobKey job) => ShouldStart(job);

    /// <inheritdoc/>
    public async Task<JobProgress> StepAsync(JobKey job, JobProgress progress, CancellationToken cancellationToken)
    {
        if (await gate.TryGetPermitAsync(cancellationToken) is not { Time: var now })
            return progress with { Cursor = default };
        var acts = await responsibility.DetermineClosestAsync(cancellationToken);
        IndexPage page;
        using (var snapshot = consensus.State.CreateSnapshot())
        using (var expired = snapshot.ExpiringBefore(now.UnixSeconds, progress.Cursor.Span))
            page = IndexPage.Read(expired, acts);

        var (unpinned, failed, operations) = (0, 0, 0);
        var batch = new List<PlannedWrite>();
        foreach (var cid in page.Cids.Where(cid => IsExpired(cid, now)))
        {
            try
            {
                batch.Add(await unpins.PlanAsync(cid, cancellationToken));
                operations += batch[^1].Operations.Length;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // The next job tries it again; the others are unpinned now.
                ClusterLog.StateSyncFailed(logger, $"{cid}: {e.Message}");
                failed++;
            }

            if (operations < MaxOperations)
                continue;
            unpinned += await UnpinAsync(batch, now, cancellationToken);
            (batch, operations) = ([], 0);
        }

        return page.Advance(progress, unpinned + await UnpinAsync(batch, now, cancellationToken), failed);
    }

    private async Task<int> UnpinAsync(List<PlannedWrite> batch, GoTime now, CancellationToken cancellationToken)
    {
        // Planning may have waited minutes for an IPFS daemon, so the majority is asked again. A pin with a later expiry is then kept.
        if (batch.Count == 0 || await gate.TryGetPermitAsync(cancellationToken) is not { } permit)
            return 0;
        batch.RemoveAll(plan => !IsExpired(plan.Pin.Cid, now));
        if (batch.Count == 0)
            return 0;

        // A request or a later expiry may still arrive before the commit, so the pinset checks again when it applies the removal.
        var isConditional = await consensus.SupportsAsync(StateOperationKind.Expire, cancellationToken);
        var operations = batch.SelectMany(plan =>
            isConditional && plan.Pin.Type == PinType.Data ? [StateOperation.Expire(plan.Pin.Cid, now)] : plan.Operations);
        if (!await permit.TryCommitAsync([.. operations], cancellationToken))
            return 0;
        foreach (var plan in batch)
            ClusterLog.Expired(logger, plan.Pin.Cid, plan.Pin.Options.ExpireAt.ToString());
        return batch.Count;
    }

    private bool IsExpired(Cid cid, GoTime now) => consensus.State.Find(cid) is { } pin && pin.IsExpired(now)
        && (pin.Type != PinType.Data || consensus.State.Requests.GetTally(cid).Count == 0);
}
