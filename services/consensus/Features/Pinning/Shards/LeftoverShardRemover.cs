using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Completes the removal of sharded files whose parts have stayed, as when two peers remove two files at once and each keeps the shared
/// shards for the other file. Not thread-safe.
/// </summary>
/// <remarks>
/// A running add also has shards without a root. A part is therefore removed only if this peer has seen it under a root that was removed
/// since, and no add has written it after that. The peer forgets this at a restart, and the parts then stay.
/// </remarks>
public sealed class LeftoverShardRemover(PinStore state, ShardPlanner planner, RemovalGate gate, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>The time for the rest of a change, or for another root with the same shards, to arrive.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(20);

    private readonly Dictionary<Cid, Sighting> _roots = [];

    /// <summary>Notes the parts of a root, with the times of their records.</summary>
    public void Remember(Cid root, ShardList list, Func<Cid, Pin?> find) =>
        _roots[root] = new([.. list.Parts.Select(find).OfType<Pin>().Select(static part => (part.Cid, part.Timestamp.UnixSeconds))]);

    /// <summary>Removes what the roots that have gone have left. Returns false if some of that has to wait.</summary>
    public async Task<bool> RemoveAsync(CancellationToken cancellationToken)
    {
        var isDone = true;
        foreach (var (root, sighting) in _roots.Where(each => !state.Contains(each.Key)).ToList())
        {
            if (await TryCompleteAsync(root, sighting, cancellationToken))
                _roots.Remove(root);
            else
                isDone = false;
        }

        return isDone;
    }

    private async Task<bool> TryCompleteAsync(Cid root, Sighting sighting, CancellationToken cancellationToken)
    {
        if (await PlanAsync(root, sighting, cancellationToken) is [])
            return true;
        sighting.MissedAt ??= timeProvider.GetTimestamp();
        if (timeProvider.GetElapsedTime(sighting.MissedAt.Value) < Delay
            || await gate.TryGetPermitAsync(cancellationToken) is not { } permit)
        {
            return false;
        }

        var sequence = state.Totals.Sequence;
        var operations = await PlanAsync(root, sighting, cancellationToken);
        if (HasShardedChangeAfter(sequence) || !await permit.TryCommitAsync(operations, cancellationToken))
            return false;
        if (operations.Length > 0)
            PinningLog.LeftoversRemoved(logger, operations.Length, root);
        return true;
    }

    private async Task<StateOperation[]> PlanAsync(Cid root, Sighting sighting, CancellationToken cancellationToken)
    {
        // A root that is missing without a removal, as after an import, proves no wish to remove its parts.
        if (state.History.Find(root) is null)
            return [];
        Pin[] left = [.. sighting.Parts.Select(FindUnchanged).OfType<Pin>()];
        return [.. (await planner.SelectUnneededAsync(left, cancellationToken)).Select(part => StateOperation.Remove(part.Cid))];
    }

    private Pin? FindUnchanged((Cid Cid, long WrittenAt) seen) =>
        state.Find(seen.Cid) is { Type: PinType.Shard or PinType.ClusterDag } part && part.Timestamp.UnixSeconds == seen.WrittenAt
        && state.Requests.GetTally(seen.Cid).Count == 0 ? part : null;

    /// <summary>Returns whether a root or a part was written during a plan, which may have waited for the IPFS daemon.</summary>
    private bool HasShardedChangeAfter(ulong sequence)
    {
        using var snapshot = state.CreateSnapshot();
        return snapshot.Totals.Sequence != sequence && (HasChanged(PinType.Meta) || HasChanged(PinType.Shard));

        bool HasChanged(PinType type)
        {
            using var pins = snapshot.List(new PinFilter { Types = type });
            while (pins.MoveNext())
            {
                if (pins.Sequence > sequence)
                    return true;
            }

            return false;
        }
    }

    private sealed record Sighting((Cid Cid, long WrittenAt)[] Parts)
    {
        /// <summary>The timestamp at which the root was first found to have left parts.</summary>
        public long? MissedAt { get; set; }
    }
}
