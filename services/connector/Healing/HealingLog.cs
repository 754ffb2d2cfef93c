using Ipld;

namespace Cluster.Connector.Healing;

internal static partial class HealingLog
{
    [LoggerMessage(2610, LogLevel.Error, "could not read {File}; its content stays in the MFS, maybe unpinned: {Reason}")]
    public static partial void JournalNotRead(ILogger logger, string file, string reason);

    [LoggerMessage(2611, LogLevel.Warning, "could not finish the interrupted healing of {Cid}: {Reason}")]
    public static partial void NotRestored(ILogger logger, Cid cid, string reason);

    [LoggerMessage(2612, LogLevel.Warning, "the IPFS daemon does not sync its blocks, so a power cut can damage recent pins. "
        + "Keep two copies or more, or set \"sync\": true for flatfs in its Datastore.Spec")]
    public static partial void BlocksNotSynced(ILogger logger);

    [LoggerMessage(2613, LogLevel.Debug, "could not read Datastore.Spec of the IPFS daemon: {Reason}")]
    public static partial void DatastoreUnknown(ILogger logger, string reason);

    [LoggerMessage(2614, LogLevel.Information, "an upload has made the copy of {Cid} whole, but its check was not started: {Reason}")]
    public static partial void CheckNotStarted(ILogger logger, Cid cid, string reason);

    [LoggerMessage(3114, LogLevel.Debug, "could not ask the tracker for damaged copies: {Reason}")]
    public static partial void DamageUnknown(ILogger logger, string reason);
}
