using Ipld;

namespace Cluster.Connector.Space;

internal static partial class SpaceLog
{
    [LoggerMessage(2620, LogLevel.Error, "the disk of the IPFS daemon is full, so this peer takes no allocations for now: {Reason}")]
    public static partial void DiskFull(ILogger logger, string reason);

    [LoggerMessage(2690, LogLevel.Error, "the IPFS daemon cannot write, so this peer takes no allocations for now: {Reason}")]
    public static partial void CannotStore(ILogger logger, string reason);

    [LoggerMessage(2621, LogLevel.Debug, "could not read the size of {Cid}: {Reason}")]
    public static partial void SizeUnknown(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2624, LogLevel.Warning, "the IPFS daemon counts its bytes too low, so it may exceed Datastore.StorageMax. To have "
        + "them counted again, stop it and delete blocks/diskUsage.cache in its repository")]
    public static partial void CountWrapped(ILogger logger);

    [LoggerMessage(2625, LogLevel.Warning, "could not pin the stored blocks of {Cid}, so they stay but count as no copy: {Reason}")]
    public static partial void NotOffered(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2626, LogLevel.Warning, "could not list the blocks of the IPFS daemon, so it is taken to have some: {Reason}")]
    public static partial void BlocksUnknown(ILogger logger, string reason);

    [LoggerMessage(2623, LogLevel.Debug, "could not read the free space of the IPFS daemon: {Reason}")]
    public static partial void RoomUnknown(ILogger logger, string reason);
}
