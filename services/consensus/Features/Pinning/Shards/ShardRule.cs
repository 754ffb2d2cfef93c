using Cluster.Consensus.Clients;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The rules by which shards follow the files that they belong to. The root of each file is a claim on its shards, so a shard needs the
/// highest replication factors and the latest expiry of its roots. No I/O.
/// </summary>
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

    /// <summary>Returns the first options with the higher factors and the later expiry of both.</summary>
    public static PinOptions Combine(PinOptions first, PinOptions second) => first with
    {
        Replication = StrengtheningRule.Max(first.Replication, second.Replication),
        ExpireAt = first.HasExpiry && (!second.HasExpiry || first.ExpireAt < second.ExpireAt) ? second.ExpireAt : first.ExpireAt,
    };

    /// <summary>Returns the pin that a shard or a cluster DAG must get, or null if it is right already.</summary>
    /// <param name="part">The present pin of the part.</param>
    /// <param name="needed">The factors and the expiry that its roots need together.</param>
    public static Pin? Follow(Pin part, PinOptions needed)
    {
        var factors = part.Type == PinType.Shard ? needed.Replication : part.Options.Replication;
        var wanted = part.Options with { Replication = factors, ExpireAt = needed.ExpireAt };
        if (factors != part.Options.Replication)
            return part with { Options = wanted, Allocations = [], LeavingPeers = [] };
        return wanted.ExpireAt.ToStoredPrecision() == part.Options.ExpireAt ? null : part with { Options = wanted };
    }

    /// <summary>Returns a part with at least the factors and the life of a root, or null if it has them already.</summary>
    public static Pin? Raise(Pin part, Pin root) => Follow(part, Combine(part.Options, root.Options));

    /// <summary>Returns the pins that an add would have made for the selected parts of a root, without holders.</summary>
    public static IEnumerable<Pin> Describe(Pin root, ShardList list, Func<Cid, bool> isSelected)
    {
        var name = root.Options.Name;
        var options = root.Options with { Mode = PinMode.Recursive, ShardSize = 0, PinUpdate = default };
        foreach (var (index, cid) in list.Shards.Index().DistinctBy(each => each.Item).Where(each => isSelected(each.Item)))
            yield return CreateShard(cid, options with { Name = $"{name}-shard-{index}" }, index > 0 ? list.Shards[index - 1] : default);
        foreach (var (index, cid) in list.Pages.Index().Where(each => isSelected(each.Item)))
            yield return CreateShard(cid, ShardParts.GetPageOptions(name, index), previous: default);
        if (!isSelected(list.ClusterDag))
            yield break;
        var onAllPeers = options with { Name = $"{name}-clusterDAG", Mode = PinMode.Direct, Replication = ReplicationFactors.AllPeers };
        yield return Pin.WithOptions(list.ClusterDag, onAllPeers) with { Type = PinType.ClusterDag, Reference = root.Cid };

        static Pin CreateShard(Cid cid, PinOptions options, Cid previous) =>
            Pin.WithOptions(cid, options) with { Type = PinType.Shard, MaxDepth = 1, Reference = previous };
    }

    /// <summary>Returns the error for storing a content whole that is stored in shards, or the reverse; otherwise null.</summary>
    public static string? FindConflict(Pin pin, Pin? existing) => (pin.Type, existing?.Type) switch
    {
        (PinType.Data, PinType.Meta) => $"{pin.Cid} is already stored in shards. Add it again with --shard (shard=true), "
            + "change its options with \"pin add\", or remove it with \"pin rm\" to store it whole",
        (PinType.Meta, PinType.Data) => $"{pin.Cid} is already stored whole. Remove it with \"pin rm\" before you add it in shards",
        _ => null,
    };
}
