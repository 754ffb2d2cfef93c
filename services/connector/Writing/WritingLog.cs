namespace Cluster.Connector.Writing;

internal static partial class WritingLog
{
    [LoggerMessage(2750, LogLevel.Information, "uploads go through the API of Kubo, which is slower than writing its files: {Reason}")]
    public static partial void LeftToKubo(ILogger logger, string reason);

    [LoggerMessage(2751, LogLevel.Warning, "could not delete the files of a failed upload, which the next start does: {Reason}")]
    public static partial void NotDiscarded(ILogger logger, string reason);

    [LoggerMessage(2752, LogLevel.Debug, "new blocks wait for the next periodic announcement of Kubo: {Reason}")]
    public static partial void NotAnnounced(ILogger logger, string reason);

    [LoggerMessage(2753, LogLevel.Information, "cleaned up {Count} files of interrupted uploads")]
    public static partial void Recovered(ILogger logger, int count);

    [LoggerMessage(2754, LogLevel.Warning, "could not store the files of interrupted uploads; the next start tries again: {Reason}")]
    public static partial void NotRecovered(ILogger logger, string reason);
}
