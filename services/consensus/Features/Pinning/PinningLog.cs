using Ipld;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Log messages of the allocation of pins.</summary>
internal static partial class PinningLog
{
    [LoggerMessage(2801, LogLevel.Information, "could not ask {Peer} for its copy of {Cid} before lowering the replication: {Reason}")]
    internal static partial void CopyUnknown(ILogger logger, PeerId peer, Cid cid, string reason);

    [LoggerMessage(2803, LogLevel.Warning, "keeping {Count} shards that {Root} may need; unpin them when it is readable or gone: {Reason}")]
    internal static partial void ShardsKept(ILogger logger, int count, Cid root, string reason);

    [LoggerMessage(2804, LogLevel.Warning, "could not check the shards of {Root}, retrying in the background: {Reason}")]
    internal static partial void ShardsUnchecked(ILogger logger, Cid root, string reason);

    [LoggerMessage(2820, LogLevel.Warning, "removing {Root} without its shards, which \"pin rm\" can remove one by one: {Reason}")]
    internal static partial void ShardsLeft(ILogger logger, Cid root, string reason);

    [LoggerMessage(2821, LogLevel.Warning, "pinned {Count} parts that the sharded file {Root} was missing")]
    internal static partial void ShardsReturned(ILogger logger, int count, Cid root);

    [LoggerMessage(2824, LogLevel.Information, "gave {Count} parts of the sharded file {Root} its replication factors and its expiry")]
    internal static partial void ShardsRaised(ILogger logger, int count, Cid root);

    [LoggerMessage(2825, LogLevel.Information, "unpinned {Count} parts that the removal of the sharded file {Root} had left")]
    internal static partial void LeftoversRemoved(ILogger logger, int count, Cid root);

    [LoggerMessage(2826, LogLevel.Warning,
        "expiry and other automatic removals wait for up to a day, because an older change of the pinset is missing; "
        + "start the peers that are down, since one of them may have it")]
    internal static partial void RemovalsAwaitChanges(ILogger logger);

    [LoggerMessage(2822, LogLevel.Warning, "rebuilt the lost list of the shards of {Root} from their pins")]
    internal static partial void ListRebuilt(ILogger logger, Cid root);

    [LoggerMessage(2823, LogLevel.Warning, "could not store the list of shards {ClusterDag} again: {Reason}")]
    internal static partial void ListNotStored(ILogger logger, Cid clusterDag, string reason);
}
