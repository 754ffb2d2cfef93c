namespace Cluster.Tracker.Space;

internal static partial class SpaceLog
{
    [LoggerMessage(2645, LogLevel.Information, "the IPFS daemon has blocks that are older than this peer's records, so no garbage is "
        + "collected; \"ipfs-cluster-ctl health spare\" shows how to allow that")]
    public static partial void OldBlocksFound(ILogger logger);

    [LoggerMessage(2646, LogLevel.Information, "found {Count} pins of other peers among the untracked blocks, and keeps them until their "
        + "holders confirm copies")]
    public static partial void Offered(ILogger logger, int count);

    [LoggerMessage(2647, LogLevel.Debug, "could not inspect or offer the blocks of the IPFS daemon, retrying: {Reason}")]
    public static partial void OfferFailed(ILogger logger, string reason);

    [LoggerMessage(2648, LogLevel.Information, "garbage collections may now delete the untracked blocks that no pin needs")]
    public static partial void CollectionsAllowed(ILogger logger);

    [LoggerMessage(2649, LogLevel.Warning, "{Mismatch}, as after a restore or an exchange of a disk; all copies are hashed again")]
    public static partial void StoreMismatch(ILogger logger, string mismatch);

    [LoggerMessage(2650, LogLevel.Warning, "could not raise the counter that reveals a restored disk, retrying: {Reason}")]
    public static partial void CounterFailed(ILogger logger, string reason);

    [LoggerMessage(2651, LogLevel.Information, "removed {Count} pins from Kubo's list whose content is not among its blocks")]
    public static partial void StalePinsDropped(ILogger logger, int count);

    [LoggerMessage(2652, LogLevel.Debug, "could not compare Kubo's list of pins with its blocks, retrying: {Reason}")]
    public static partial void StalePinsLeft(ILogger logger, string reason);
}
