using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans what becomes of the shards and the cluster DAG of a root when that root comes, changes or goes. Thread-safe.</summary>
public sealed class ShardPlanner(
    PinStore state, IClusterDagReader dags, SettlingPlanner settling, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>A plan with fewer holders asks them for their copies.</summary>
    private const int MaxConcurrentPlans = 16;

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(10);

    private readonly ShardUsage _usage = new(state, dags, logger);

    /// <summary>Returns whether some root lists a shard or a cluster DAG, or may do so.</summary>
    internal async Task<bool> IsNeededAsync(Pin part, CancellationToken cancellationToken) =>
        (await _usage.FindNeedsAsync([part], ignoredRoot: default, cancellationToken)).Count > 0;

    /// <summary>Returns the parts that must change with the new options of their root. Those with new factors have no holders.</summary>
    internal async Task<IEnumerable<Pin>> ListChangesAsync(Pin root, CancellationToken cancellationToken)
    {
        var parts = await ListPartsAsync(root, cancellationToken);
        var others = await _usage.FindNeedsAsync(parts, root.Cid, cancellationToken);
        return parts.Select(part => ShardRule.Follow(part, GetNeeded(part))).OfType<Pin>();

        PinOptions GetNeeded(Pin part) => ShardRule.Combine(root.Options, others.GetValueOrDefault(part.Cid, root.Options));
    }

    /// <summary>Plans the removal of the parts that only one root needs. The others fall to the factors of the roots that stay.</summary>
    internal async Task<List<StateOperation>> PlanRemovalAsync(Pin root, CancellationToken cancellationToken)
    {
        var parts = await ListPartsAsync(root, cancellationToken);
        var others = await _usage.FindNeedsAsync(parts, root.Cid, cancellationToken);

        // A later expiry can stay, because a shard goes with its last root anyway.
        var shared = parts.Where(part => others.ContainsKey(part.Cid))
            .Select(part => (part, others[part.Cid] with { ExpireAt = part.Options.ExpireAt }));
        return
        [
            .. await PlanFollowingAsync(shared, cancellationToken),
            .. parts.Where(part => !others.ContainsKey(part.Cid)).Select(part => StateOperation.Remove(part.Cid)),
        ];
    }

    /// <summary>
    /// Plans raising the parts that are weaker than a root which enters the pinset. They may have fallen while it was missing. If they
    /// cannot be listed, nothing is planned, because the root is worth having even so.
    /// </summary>
    internal async Task<List<StateOperation>> PlanRaisingAsync(Pin root, CancellationToken cancellationToken)
    {
        Pin[] parts;
        try
        {
            using var deadline = new Deadline(ListTimeout, timeProvider, cancellationToken);
            parts = await ListPartsAsync(root, deadline.Token);
        }
        catch (Exception error) when (error is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            PinningLog.ShardsUnchecked(logger, root.Cid, error.Message);
            return [];
        }

        return await PlanFollowingAsync(parts.Select(part => (part, ShardRule.Combine(part.Options, root.Options))), cancellationToken);
    }

    private async Task<Pin[]> ListPartsAsync(Pin root, CancellationToken cancellationToken)
    {
        var shards = await dags.ReadShardsAsync(state, root.Reference, cancellationToken);
        var parts = shards.Append(root.Reference).Distinct().Select(state.Find).OfType<Pin>();
        return [.. parts.Where(part => part.Type == PinType.Shard || part.Cid == root.Reference)];
    }

    /// <summary>Plans the writes that give parts their needed options. A part for which no holders can be chosen stays as it is.</summary>
    private async Task<List<StateOperation>> PlanFollowingAsync(
        IEnumerable<(Pin Part, PinOptions Needed)> parts, CancellationToken cancellationToken)
    {
        List<StateOperation> operations = [];
        foreach (var chunk in parts.Chunk(MaxConcurrentPlans))
        {
            var placed = await Task.WhenAll(chunk.Select(each => PlaceAsync(each.Part, each.Needed)));
            operations.AddRange(placed.OfType<Pin>().Select(StateOperation.Put));
        }

        return operations;

        async Task<Pin?> PlaceAsync(Pin part, PinOptions needed) => ShardRule.Follow(part, needed) is { } changed
            ? await settling.PlaceAsync(changed.IsOnAllPeers ? changed : ClaimRule.WithPlacement(changed, part), part, cancellationToken)
            : null;
    }
}
