namespace Cluster.Connector.Deletion;

internal static partial class CollectorLog
{
    [LoggerMessage(2660, LogLevel.Warning,
        "Kubo collects the garbage this time, for which it reads all pins and takes no uploads: {Reason}")]
    public static partial void LeftToKubo(ILogger logger, string reason);

    [LoggerMessage(2661, LogLevel.Debug, "deleted no block of a batch, retrying: {Reason}")]
    public static partial void BatchVoided(ILogger logger, string reason);

    [LoggerMessage(2662, LogLevel.Debug, "the garbage collection has kept {Marked} blocks and deleted {Deleted} (full: {IsFull})")]
    public static partial void Collected(ILogger logger, long marked, long deleted, bool isFull);

    [LoggerMessage(2663, LogLevel.Error,
        "could not move blocks back from blocks/.trash, retrying at the next collection or start: {Reason}")]
    public static partial void NotRestored(ILogger logger, string reason);

    [LoggerMessage(2664, LogLevel.Warning,
        "could not keep the notes of unpinned content, so the next collection lists all blocks: {Reason}")]
    public static partial void NotesLost(ILogger logger, string reason);

    [LoggerMessage(2665, LogLevel.Debug, "could not have Kubo forget its ended requests: {Reason}")]
    public static partial void RequestsKept(ILogger logger, string reason);
}
