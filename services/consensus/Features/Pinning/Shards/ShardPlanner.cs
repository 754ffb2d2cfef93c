using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans what becomes of the shards and the cluster DAG of a root when that root comes, changes or goes. Thread-safe.</summary>
/// <remarks>
/// In CRDT mode a removal covers only the writes that it has seen. A root that is written concurrently therefore stays, and its parts
/// stay only if they were written with it. A write of a part that changes nothing else is called a <i>renewal</i> here. An add has to
/// write its parts again too, because another peer can receive them before the root, and remove them together with another file.
/// </remarks>
public sealed class ShardPlanner(
    PinStore state, IClusterDagReader dags, ReviewPlanner reviews, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>A plan with fewer holders asks them for their copies.</summary>
    private const int MaxConcurrentPlans = 16;

    private readonly ShardUsage _usage = new(state, dags, logger);

    /// <summary>Returns those of some parts that certainly no root lists.</summary>
    internal async Task<Pin[]> SelectUnneededAsync(Pin[] parts, CancellationToken cancellationToken)
    {
        var needs = await _usage.FindNeedsAsync(parts, ignoredRoot: default, cancellationToken);
        return Array.FindAll(parts, part => !needs.ContainsKey(part.Cid));
    }

    /// <summary>Plans the writes of all parts for a root that is written again, perhaps with new options.</summary>
    /// <param name="root">The root as it will be.</param>
    /// <param name="isUpload">Whether an add has just written the parts, so that they are not marked as renewed.</param>
    /// <param name="planPin">Plans a part with new options as a user's pin. If its factors are new, it has no holders.</param>
    /// <param name="cancellationToken">Cancels the plan.</param>
    internal async Task<List<StateOperation>> PlanChangeAsync(
        Pin root, bool isUpload, Func<Pin, ValueTask<PlannedWrite>> planPin, CancellationToken cancellationToken)
    {
        var list = await dags.ReadListAsync(state, root.Reference, cancellationToken);
        var parts = FindParts(list);
        var others = await _usage.FindNeedsAsync(parts, root.Cid, cancellationToken);
        var operations = isUpload ? [] : await PlanReturnAsync(root, list, cancellationToken);
        foreach (var part in parts)
        {
            var needed = ShardRule.Combine(root.Options, others.GetValueOrDefault(part.Cid, root.Options));
            if (!list.Pages.Contains(part.Cid) && ShardRule.Follow(part, needed) is { } changed)
            {
                // With its old timestamp, a copy that stays is not queued again.
                var planned = (await planPin(changed)).Operations.Single().Pin!;
                operations.Add(isUpload ? StateOperation.Put(planned) : Renew(planned with { Timestamp = part.Timestamp }));
            }
            else
            {
                operations.Add(isUpload ? StateOperation.Put(part) : Renew(part));
            }
        }

        return operations;
    }

    /// <summary>Plans the removal of the parts that only one root needs. The others fall to the factors of the roots that stay.</summary>
    internal async Task<List<StateOperation>> PlanRemovalAsync(Pin root, CancellationToken cancellationToken)
    {
        ShardList list;
        try
        {
            list = await dags.ReadListAsync(state, root.Reference, cancellationToken);
        }
        catch (ClusterException error) when (ShardLists.IsLostOrCorrupt(error))
        {
            // While such a root stays, no shard of any other file can be removed.
            PinningLog.ShardsLeft(logger, root.Cid, error.Message);
            list = new ShardList(root.Reference, [], []);
        }

        var parts = FindParts(list);
        var others = await _usage.FindNeedsAsync(parts, root.Cid, cancellationToken);

        // A later expiry can stay, because a shard goes with its last root anyway.
        var shared = parts.Where(part => others.ContainsKey(part.Cid) && !list.Pages.Contains(part.Cid))
            .Select(part => (part, ShardRule.Follow(part, others[part.Cid] with { ExpireAt = part.Options.ExpireAt })));
        return
        [
            .. (await PlaceAsync(shared, cancellationToken)).Select(StateOperation.Put),
            .. parts.Where(part => !others.ContainsKey(part.Cid)).Select(part => StateOperation.Remove(part.Cid)),
        ];
    }

    /// <summary>
    /// Plans the writes for the parts of a root that enters the pinset. They may have fallen or gone while it was missing. If they cannot
    /// be listed, nothing is planned, because the root is worth having even so.
    /// </summary>
    /// <param name="root">The root.</param>
    /// <param name="isUpload">Whether an add has just written the parts. It checks by itself that none has gone.</param>
    /// <param name="cancellationToken">Cancels the plan.</param>
    internal async Task<List<StateOperation>> PlanEntryAsync(Pin root, bool isUpload, CancellationToken cancellationToken)
    {
        ShardList list;
        try
        {
            list = await dags.ReadListAsync(state, root.Reference, cancellationToken);
        }
        catch (ClusterException error)
        {
            PinningLog.ShardsUnchecked(logger, root.Cid, error.Message);
            return [];
        }

        var raised = await RaiseAsync(root, list, cancellationToken);
        if (isUpload)
            return [.. raised.UnionBy(FindParts(list), part => part.Cid).Select(StateOperation.Put)];
        var older = FindParts(list).Where(part => part.Timestamp.UnixSeconds < root.Timestamp.UnixSeconds);
        return [.. await PlanReturnAsync(root, list, cancellationToken), .. raised.UnionBy(older, part => part.Cid).Select(Renew)];
    }

    /// <summary>Returns the parts that are weaker than a root, with its factors and its life, and with holders for those.</summary>
    internal Task<List<Pin>> RaiseAsync(Pin root, ShardList list, CancellationToken cancellationToken) =>
        PlaceAsync(FindParts(list).Select(part => (part, ShardRule.Raise(part, root))), cancellationToken);

    /// <summary>
    /// Plans the writes that bring back the missing parts of a root. A part returns to its former holders if this peer remembers them.
    /// Otherwise it gets new ones, which fetch it from any peer that still has it. It stays out while there are too few peers for that.
    /// </summary>
    internal async Task<List<StateOperation>> PlanReturnAsync(Pin root, ShardList list, CancellationToken cancellationToken)
    {
        var now = GoTime.Now(timeProvider);
        var missing = ShardRule.Describe(root, list, cid => !state.Contains(cid))
            .Select(part => state.History.Find(part.Cid)?.Pin is { } removed && removed.Type == part.Type ? GetClaim(removed) : part)
            .Select(part => part with { Timestamp = now })
            .Select(part => (part, (Pin?)(ShardRule.Raise(part, root) ?? part)));
        return (await PlaceAsync(missing, cancellationToken)).ConvertAll(Renew);
    }

    private static Pin GetClaim(Pin part) => (ClaimRule.GetOwn(part) ?? RequestedContent.Unmark(part)) with { Basis = null };

    private StateOperation Renew(Pin part) => StateOperation.Put(ShardParts.MarkRenewed(part, GoTime.Now(timeProvider)));

    /// <summary>Returns the parts that are in the pinset, without what requests for their CIDs add to them.</summary>
    private Pin[] FindParts(ShardList list) =>
    [
        .. list.Parts.Select(state.Find).OfType<Pin>().Where(part => part.Type == PinType.Shard || part.Cid == list.ClusterDag)
            .Select(GetClaim),
    ];

    /// <summary>Chooses the holders of the parts that change. A part for which none can be chosen is left out.</summary>
    private async Task<List<Pin>> PlaceAsync(IEnumerable<(Pin Part, Pin? Changed)> parts, CancellationToken cancellationToken)
    {
        List<Pin> placed = [];
        foreach (var chunk in parts.Where(each => each.Changed is not null).Chunk(MaxConcurrentPlans))
            placed.AddRange((await Task.WhenAll(chunk.Select(each => PlaceOneAsync(each.Part, each.Changed!)))).OfType<Pin>());
        return placed;

        Task<Pin?> PlaceOneAsync(Pin part, Pin changed) =>
            reviews.PlaceAsync(changed.IsOnAllPeers ? changed : ClaimRule.WithPlacement(changed, part), part, cancellationToken);
    }
}
