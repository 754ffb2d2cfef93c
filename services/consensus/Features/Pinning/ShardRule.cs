using Cluster.Model;

namespace Cluster.Consensus.Pinning;

/// <summary>The rules by which the shards of a file follow the replication factors and the expiry of its root. No I/O.</summary>
public static class ShardRule
{
    /// <summary>Returns the root of sharded content with the options of a pin by CID.</summary>
    public static Pin Repin(Pin root, PinOptions requested) => root with
    {
        Options = requested with
        {
            Mode = root.Options.Mode,
            ShardSize = root.Options.ShardSize,

            // The default is usually a copy on every peer, which is what sharding is meant to avoid.
            Replication = requested.Replication.WithDefaults(root.Options.Replication),
        },
    };

    /// <summary>Returns the pin that a shard or a cluster DAG needs for its root, or null if it is right already.</summary>
    /// <param name="part">The present pin of the part.</param>
    /// <param name="root">The new options of the root.</param>
    /// <param name="isShared">Whether another root needs the part, which then may only get stronger.</param>
    public static Pin? Follow(Pin part, PinOptions root, bool isShared)
    {
        var factors = part.Type == PinType.Shard ? root.Replication : part.Options.Replication;
        var wanted = part.Options with { Replication = factors, ExpireAt = root.ExpireAt };
        if (isShared)
            wanted = UploadRule.Merge(wanted, part.Options);
        if (wanted.Replication != part.Options.Replication)
            return part with { Options = wanted, Allocations = [], LeavingPeers = [] };
        return wanted.ExpireAt == part.Options.ExpireAt ? null : part with { Options = wanted };
    }
}
