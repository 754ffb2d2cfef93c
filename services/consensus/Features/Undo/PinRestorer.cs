using System.Runtime.CompilerServices;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>
/// Writes removed claims again, as a user's writes: an administrator's pins, and requests with their owners. A scope with an owner
/// restores only that user's requests, and only the role <c>pin</c> is held to its limits. Thread-safe.
/// </summary>
public sealed class PinRestorer(PinStore state, RemovedPinReader reader, PinOperations pins, PinPlanner planner, ClockGuard clock)
{
    /// <summary>The plans that this restorer follows.</summary>
    public RestorePlanner Plans { get; } = new(state, reader, clock);

    /// <summary>Plans the restore of a CID that the caller has named, without the parts of sharded content.</summary>
    /// <exception cref="ClusterException">The history lacks the pin, or it is only a part.</exception>
    public Restoration PlanRoot(PinScope scope, Cid cid)
    {
        planner.ThrowIfFollower();
        var root = Plans.Get(scope, cid);
        return root.Pin.Type is PinType.Shard or PinType.ClusterDag
            ? throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{cid} is a part of sharded content; restore its root CID")
            : root;
    }

    /// <summary>Restores one pin, a sharded one with its parts, and returns the written records.</summary>
    /// <exception cref="ClusterException">The history lacks the pin, or it is only a part.</exception>
    public async Task<IReadOnlyList<Restoration>> RestoreAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        var root = PlanRoot(scope, cid);
        var parts = (await reader.GetPartsAsync(new(root.Pin, root.RemovedAt), cancellationToken)).SkipLast(1);
        return await CommitAsync(scope, [.. parts.Select(part => Plans.Plan(part, maxAge: null)), root], skipped: null, cancellationToken);
    }

    /// <summary>
    /// Restores the recent removals page by page: first the pins, and then the requests whose content never left the pinset. Expired claims
    /// stay removed, because their owners wanted that. So does the content of a failed request, which would be fetched outside its quota.
    /// </summary>
    public IAsyncEnumerable<(IReadOnlyList<Restoration> Restored, IReadOnlyList<Restoration> Skipped)> RestoreAsync(
        PinScope scope, TimeSpan maxAge, CancellationToken cancellationToken) =>
        RestoreAsync(scope, maxAge, DateTimeOffset.MaxValue, cancellationToken);

    /// <summary>Does the same, but leaves out the removals after <paramref name="end"/>.</summary>
    public async IAsyncEnumerable<(IReadOnlyList<Restoration> Restored, IReadOnlyList<Restoration> Skipped)> RestoreAsync(
        PinScope scope, TimeSpan maxAge, DateTimeOffset end, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        foreach (var page in Plans.ListPins(scope, maxAge).Concat(Plans.ListRequests(scope, maxAge)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            page.RemoveAll(each => each.RemovedAt > end);
            var skipped = page.FindAll(each => each.Plan.Skipped is not null);
            yield return (await CommitAsync(scope, page.FindAll(each => each.Plan.Skipped is null), skipped, cancellationToken), skipped);
        }
    }

    /// <summary>Returns a plan with what only its write needs.</summary>
    private RestorePlan Prepare(Restoration restoration)
    {
        var plan = restoration.Plan;
        if (plan is { IsClaim: true, Pin.Type: PinType.Shard or PinType.ClusterDag })
            plan = plan with { Pin = ShardParts.MarkRenewed(plan.Pin, Plans.Now) };

        // Requests had put the pin on all peers, so the claim has no holders of its own.
        var lacksHolders = plan.IsClaim && restoration.Pin.IsOnAllPeers && !plan.Pin.IsOnAllPeers;
        return lacksHolders ? plan with { Pin = planner.Place(plan.Pin, existing: null) } : plan;
    }

    /// <summary>Writes a page. What exceeds a user's limits is added to the skipped items, and is an error without such a list.</summary>
    private async Task<IReadOnlyList<Restoration>> CommitAsync(
        PinScope scope, List<Restoration> page, List<Restoration>? skipped, CancellationToken cancellationToken)
    {
        var batch = pins.BeginBatch();
        var written = new List<Restoration>();
        try
        {
            foreach (var each in page)
            {
                try
                {
                    var plan = Prepare(each);
                    var intent = new PinIntent(scope, plan.Pin, new IntentPurpose.Undo(plan.Requests, plan.IsClaim));
                    batch.Add(scope, await pins.PlanAsync(intent, cancellationToken), null);
                    written.Add(each);
                }
                catch (ClusterException error) when (skipped is not null && error.Cause == ErrorCause.QuotaExceeded)
                {
                    skipped.Add(each with { Plan = each.Plan with { Skipped = error.Message }, IsOverQuota = true });
                }
            }

            if (written.Count > 0)
                await batch.CommitAsync(cancellationToken);
        }
        finally
        {
            batch.Discard();
        }

        var restored = written.ConvertAll(each => each with { Pin = pins.Find(scope, each.Pin.Cid) ?? each.Plan.Pin });

        // The shards of a root may be on a later page, which then no longer lists them.
        foreach (var root in restored.Select(each => each.Pin).Where(pin => pin.Type == PinType.Meta))
            await pins.CompleteShardsAsync(scope, root, cancellationToken);
        return restored;
    }
}
