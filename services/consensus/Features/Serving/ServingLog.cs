namespace Cluster.Consensus.Serving;

internal static partial class ServingLog
{
    [LoggerMessage(4700, LogLevel.Debug, "could not ask the other peers for new pins: {Reason}")]
    public static partial void NotCaughtUp(ILogger logger, string reason);
}
