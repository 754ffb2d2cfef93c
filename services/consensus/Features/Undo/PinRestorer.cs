using System.Runtime.CompilerServices;
using Cluster.Consensus.Pinning;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.History;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>
/// Writes removed claims again, as a user's writes: an administrator's pins, and requests with their owners. Thread-safe.
/// </summary>
public sealed class PinRestorer(PinStore state, RemovedPinReader reader, PinOperations pins, PinPlanner planner, ClockGuard clock)
{
    /// <summary>A clock that has jumped ahead must not make claims look expired.</summary>
    private GoTime Now => GoTime.FromDateTimeOffset(clock.GetSafeTime());

    /// <summary>Restores one pin, a sharded one with its parts, and returns the written records.</summary>
    /// <exception cref="ClusterException">The history lacks the pin, or it is only a part.</exception>
    public async Task<IReadOnlyList<RemovedPin>> RestoreAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var root = reader.Get(cid);
        if (root.Pin.Type is PinType.Shard or PinType.ClusterDag)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{cid} is a part of sharded content; restore its root CID");
        var parts = await reader.GetPartsAsync(root, cancellationToken);
        var restored = await CommitAsync(scope, [.. parts.Select(part => (Plan(part, maxAge: null), part.RemovedAt))], cancellationToken);
        await CompleteShardsAsync(scope, restored, cancellationToken);
        return restored;
    }

    /// <summary>
    /// Restores the recent removals page by page: first the pins, and then the requests whose content never left the pinset. Expired claims
    /// stay removed, because their owners wanted that. So does the content of a failed request, which would be fetched outside its quota.
    /// </summary>
    public async IAsyncEnumerable<(IReadOnlyList<RemovedPin> Restored, ILookup<string, RemovedPin> Skipped)> RestoreAsync(
        PinScope scope, TimeSpan maxAge, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var removedPins = state.History.List(maxAge).Select(page => page.Select(pin => (Plan: Plan(pin, maxAge), pin.RemovedAt)).ToList());
        var removedRequests = state.History.Requests.ListContents(maxAge).Select(page => PlanKept(page, maxAge));
        foreach (var page in removedPins.Concat(removedRequests))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var skipped = page.Where(each => each.Plan.Skipped is not null)
                .ToLookup(each => each.Plan.Skipped!, each => new RemovedPin(each.Plan.Pin, each.RemovedAt));
            var restored = await CommitAsync(scope, page.FindAll(each => each.Plan.Skipped is null), cancellationToken);

            // The shards of a root may be on a later page, which then no longer lists them.
            await CompleteShardsAsync(scope, restored, cancellationToken);
            yield return (restored, skipped);
        }
    }

    private async Task CompleteShardsAsync(PinScope scope, IEnumerable<RemovedPin> restored, CancellationToken cancellationToken)
    {
        foreach (var root in restored.Select(each => each.Pin).Where(pin => pin.Type == PinType.Meta))
            await pins.CompleteShardsAsync(scope, root, cancellationToken);
    }

    /// <summary>Plans the restore of a removed pin.</summary>
    /// <param name="removed">The pin.</param>
    /// <param name="maxAge">The age up to which its removed requests come back; null if the administrator has named the CID.</param>
    private RestorePlan Plan(RemovedPin removed, TimeSpan? maxAge)
    {
        var cid = removed.Pin.Cid;
        var isRequested = state.Requests.GetTally(cid).Count > 0;
        var requests = FindMissing(cid, maxAge ?? TimeSpan.MaxValue);
        if (maxAge is null)
        {
            // Only the removal that has taken the pin along is undone. Other owners had given up their requests before.
            var last = requests.Select(each => each.RemovedAt).DefaultIfEmpty().Max();
            var wasAbandoned = !isRequested && ClaimRule.GetOwn(removed.Pin) is null;
            requests.RemoveAll(each => !wasAbandoned || each.RemovedAt != last);
        }

        var plan = RestoreRule.Plan(removed.Pin, requests.ConvertAll(each => each.Request), isRequested, maxAge is null, Now);
        if (plan is { IsClaim: true, Pin.Type: PinType.Shard or PinType.ClusterDag })
            plan = plan with { Pin = ShardParts.MarkRenewed(plan.Pin, Now) };

        // Requests had put the pin on all peers, so the claim has no holders of its own.
        var lacksHolders = plan.IsClaim && removed.Pin.IsOnAllPeers && !plan.Pin.IsOnAllPeers;
        return lacksHolders ? plan with { Pin = planner.Place(plan.Pin, existing: null) } : plan;
    }

    /// <summary>Plans the restore of the requests for those of some contents that are in the pinset.</summary>
    private List<(RestorePlan Plan, DateTimeOffset RemovedAt)> PlanKept(IReadOnlyList<Cid> contents, TimeSpan maxAge)
    {
        var plans = new List<(RestorePlan, DateTimeOffset)>();
        foreach (var pin in contents.Select(state.Find).OfType<Pin>().Where(pin => ClaimRule.CanBeRequested(pin.Type)))
        {
            var removed = FindMissing(pin.Cid, maxAge);
            if (RestoreRule.PlanRequests(pin, removed.ConvertAll(each => each.Request), Now) is { Requests.Count: > 0 } plan)
                plans.Add((plan, removed.Max(each => each.RemovedAt)));
        }

        return plans;
    }

    /// <summary>Returns the removed requests for a content, except those that are back and those whose owner has made a new one.</summary>
    private List<RemovedRequest> FindMissing(Cid content, TimeSpan maxAge)
    {
        if (state.History.Requests.Find(content, maxAge) is not { Count: > 0 } removed)
            return [];
        using var snapshot = state.CreateSnapshot();
        return [.. removed.Where(each => IsMissing(each.Request))];

        bool IsMissing(PinningRequest request) => snapshot.Requests.Find(request.Id) is null
            && (request.Owner.Length == 0 || snapshot.Owned.FindNewest(request.Owner, content) is null);
    }

    private async Task<IReadOnlyList<RemovedPin>> CommitAsync(
        PinScope scope, List<(RestorePlan Plan, DateTimeOffset RemovedAt)> plans, CancellationToken cancellationToken)
    {
        if (plans.Count == 0)
            return [];
        var batch = pins.BeginBatch();
        foreach (var (plan, _) in plans)
            batch.Add(scope, plan.Pin.Cid, null, plan.ToOperations());
        await batch.CommitAsync(cancellationToken);
        return plans.ConvertAll(each => new RemovedPin(state.Find(each.Plan.Pin.Cid) ?? each.Plan.Pin, each.RemovedAt));
    }
}
