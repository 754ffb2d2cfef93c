using Ipld;

namespace Cluster.Connector.Space;

internal static partial class SpaceLog
{
    [LoggerMessage(2620, LogLevel.Error, "the disk of the IPFS daemon is full, so this peer takes no allocations for now: {Reason}")]
    public static partial void DiskFull(ILogger logger, string reason);

    [LoggerMessage(2621, LogLevel.Debug, "could not read the size of {Cid}: {Reason}")]
    public static partial void SizeUnknown(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2623, LogLevel.Debug, "could not read the free space of the IPFS daemon: {Reason}")]
    public static partial void RoomUnknown(ILogger logger, string reason);
}
