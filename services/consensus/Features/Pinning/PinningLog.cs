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

    [LoggerMessage(2804, LogLevel.Warning, "could not check the factors of the shards of {Root}; \"pin add\" repeats that: {Reason}")]
    internal static partial void ShardsUnchecked(ILogger logger, Cid root, string reason);
}
