using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Sums up the shards of a file, for the commands that are given its root. No I/O.</summary>
public static class ShardedCopies
{
    private static readonly V1.PinHealth[] WorstFirst =
    [
        V1.PinHealth.Unavailable, V1.PinHealth.Unfetched, V1.PinHealth.Pending, V1.PinHealth.Degraded, V1.PinHealth.Misplaced,
        V1.PinHealth.Healthy,
    ];

    /// <summary>Returns the count of the worst shard under the name of the root, because the file is only as safe as that shard.</summary>
    /// <param name="root">The meta pin.</param>
    /// <param name="shards">The shards that its cluster DAG lists.</param>
    /// <param name="counts">The counts of those that are in the pinset.</param>
    public static V1.CountedPin Count(Pin root, IReadOnlyList<Cid> shards, IReadOnlyList<V1.CountedPin> counts)
    {
        var worst = counts.Count < shards.Distinct().Count() || counts.Count == 0
            ? new V1.CountedPin { Health = V1.PinHealth.Unavailable, Needed = Math.Max(1, root.Options.Replication.Minimum) }
            : counts.MinBy(static count => (Array.IndexOf(WorstFirst, count.Health), count.Good))!.Clone();

        // Concurrent changes of two files can leave a shard that they share with lower factors than one of them has.
        if (worst.Good < root.Options.Replication.Minimum && worst.Health is V1.PinHealth.Healthy or V1.PinHealth.Misplaced)
        {
            worst.Health = V1.PinHealth.Degraded;
            worst.Needed = root.Options.Replication.Minimum;
        }

        worst.LacksSecondCopy = worst.Health is V1.PinHealth.Healthy or V1.PinHealth.Misplaced
            && counts.Any(static count => count.LacksSecondCopy);
        worst.Cid = root.Cid.ToByteString();
        worst.Name = root.Options.Name;
        return worst;
    }

    /// <summary>Adds the progress of one more shard to that of a peer's scrub.</summary>
    public static V1.ScrubResponse Add(V1.ScrubResponse sum, V1.ScrubResponse shard) => new()
    {
        Copies = sum.Copies + shard.Copies,
        Bytes = sum.Bytes + shard.Bytes,
        Remaining = sum.Remaining + shard.Remaining,
        RemainingBytes = sum.RemainingBytes + shard.RemainingBytes,
        SecondsLeft = Math.Max(sum.SecondsLeft, shard.SecondsLeft),
        Damaged = sum.Damaged + shard.Damaged,
        Healed = sum.Healed + shard.Healed,
        Damage = sum.Damage.Length > 0 ? sum.Damage : shard.Damage,
        Error = sum.Error.Length > 0 ? sum.Error : shard.Error,
    };
}
