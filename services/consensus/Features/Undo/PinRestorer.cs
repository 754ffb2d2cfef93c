using System.Runtime.CompilerServices;
using Cluster.Consensus.Pinning;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>
/// Writes removed claims again, as a user's writes: an administrator's pins, and requests with their owners. A scope with an owner
/// restores only that user's requests. Thread-safe.
/// </summary>
public sealed class PinRestorer(PinStore state, RemovedPinReader reader, PinOperations pins, PinPlanner planner, ClockGuard clock)
{
    /// <summary>The plans that this restorer follows.</summary>
    public RestorePlanner Plans { get; } = new(state, reader, clock);

    /// <summary>Restores one pin, a sharded one with its parts, and returns the written records.</summary>
    /// <exception cref="ClusterException">The history lacks the pin, or it is only a part.</exception>
    public async Task<IReadOnlyList<Restoration>> RestoreAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var root = Plans.Get(scope.Owner, cid);
        if (root.Pin.Type is PinType.Shard or PinType.ClusterDag)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{cid} is a part of sharded content; restore its root CID");
        var parts = (await reader.GetPartsAsync(new(root.Pin, root.RemovedAt), cancellationToken)).SkipLast(1);
        return await CommitAsync(scope, [.. parts.Select(part => Plans.Plan(part, maxAge: null)), root], cancellationToken);
    }

    /// <summary>
    /// Restores the recent removals page by page: first the pins, and then the requests whose content never left the pinset. Expired claims
    /// stay removed, because their owners wanted that. So does the content of a failed request, which would be fetched outside its quota.
    /// </summary>
    public async IAsyncEnumerable<(IReadOnlyList<Restoration> Restored, IReadOnlyList<Restoration> Skipped)> RestoreAsync(
        PinScope scope, TimeSpan maxAge, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        foreach (var page in Plans.ListPins(scope.Owner, maxAge).Concat(Plans.ListRequests(scope.Owner, maxAge)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var restored = await CommitAsync(scope, page.FindAll(each => each.Plan.Skipped is null), cancellationToken);
            yield return (restored, page.FindAll(each => each.Plan.Skipped is not null));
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

    private async Task<IReadOnlyList<Restoration>> CommitAsync(PinScope scope, List<Restoration> page, CancellationToken cancellationToken)
    {
        if (page.Count == 0)
            return [];
        var batch = pins.BeginBatch();
        foreach (var plan in page.Select(Prepare))
            batch.Add(scope, plan.Pin.Cid, null, plan.ToOperations());
        await batch.CommitAsync(cancellationToken);
        var restored = page.ConvertAll(each => each with { Pin = pins.Find(scope, each.Pin.Cid) ?? each.Plan.Pin });

        // The shards of a root may be on a later page, which then no longer lists them.
        foreach (var root in restored.Select(each => each.Pin).Where(pin => pin.Type == PinType.Meta))
            await pins.CompleteShardsAsync(scope, root, cancellationToken);
        return restored;
    }
}
