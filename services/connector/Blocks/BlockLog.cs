namespace Cluster.Connector.Blocks;

internal static partial class BlockLog
{
    [LoggerMessage(2660, LogLevel.Warning, "the table of blocks is discarded and will be filled again, which loses no content: {Reason}")]
    public static partial void Discarded(ILogger logger, string reason);

    [LoggerMessage(2661, LogLevel.Warning, "could not write the table of blocks, so checks and collections read more: {Reason}")]
    public static partial void NotWritten(ILogger logger, string reason);
}
