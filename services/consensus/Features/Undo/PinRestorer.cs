using System.Runtime.CompilerServices;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.History;
using Ipld;

namespace Cluster.Consensus.Undo;

/// <summary>Writes removed pins again, as a user's writes. Thread-safe.</summary>
public sealed class PinRestorer(PinStore state, RemovedPinReader reader, PinOperations pins, PinPlanner planner, TimeProvider timeProvider)
{
    /// <summary>Restores one pin, a sharded one with its parts, and returns the written records.</summary>
    /// <exception cref="ClusterException">The history lacks the pin, or it is only a part.</exception>
    public async Task<IReadOnlyList<RemovedPin>> RestoreAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var root = reader.Get(cid);
        if (root.Pin.Type is PinType.Shard or PinType.ClusterDag)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{cid} is a part of sharded content; restore its root CID");
        return await CommitAsync(scope, await reader.GetPartsAsync(root, cancellationToken), GoTime.Now(timeProvider), cancellationToken);
    }

    /// <summary>
    /// Restores the recent removals page by page. Expired pins stay removed, because their owners wanted that. So does the content of a
    /// failed request, which would be fetched outside its quota.
    /// </summary>
    public async IAsyncEnumerable<(IReadOnlyList<RemovedPin> Restored, IReadOnlyList<RemovedPin> Expired)> RestoreAsync(
        PinScope scope, TimeSpan maxAge, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var now = GoTime.Now(timeProvider);
        foreach (var page in state.History.List(maxAge))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var byExpiry = WithoutFailed(page).ToLookup(removed => RestoreRule.HasExpired(removed.Pin, now));
            yield return (await CommitAsync(scope, byExpiry[false], now, cancellationToken), [.. byExpiry[true]]);
        }
    }

    private List<RemovedPin> WithoutFailed(IEnumerable<RemovedPin> removals)
    {
        using var snapshot = state.CreateSnapshot();
        return [.. removals.Where(removed => !HasFailed(removed.Pin))];

        bool HasFailed(Pin pin) => pin.Author.Length > 0 && RequestedContent.IsOwned(pin)
            && snapshot.Owned.FindNewest(pin.Author, pin.Cid) is { Failure.Length: > 0 } && snapshot.Requests.CountFor(pin.Cid.Bytes) == 0;
    }

    private async Task<IReadOnlyList<RemovedPin>> CommitAsync(
        PinScope scope, IEnumerable<RemovedPin> removals, GoTime now, CancellationToken cancellationToken)
    {
        var restored = Plan(removals, now);
        if (restored.Count == 0)
            return restored;
        var batch = pins.BeginBatch();
        foreach (var (pin, _) in restored)
            batch.Add(scope, pin.Cid, null, StateOperation.Put(pin));
        await batch.CommitAsync(cancellationToken);
        return restored;
    }

    private List<RemovedPin> Plan(IEnumerable<RemovedPin> removals, GoTime now)
    {
        using var snapshot = state.CreateSnapshot();
        var planned = new List<RemovedPin>();
        foreach (var removed in removals)
        {
            using var requests = snapshot.Requests.ListFor(removed.Pin.Cid);
            planned.Add(removed with { Pin = RestoreRule.Apply(removed.Pin, requests.MoveNext(), now) });
        }

        return planned;
    }
}
