using Ipld;

namespace Cluster.Connector.Resuming;

internal static partial class ResumingLog
{
    [LoggerMessage(3130, LogLevel.Information, "continuing the interrupted fetch of {Cid}")]
    public static partial void Continuing(ILogger logger, Cid cid);

    [LoggerMessage(3131, LogLevel.Information, "the IPFS daemon reads {Cid} from the start, because only it can decode block {Block}")]
    public static partial void NotContinued(ILogger logger, Cid cid, Cid block);

    [LoggerMessage(3132, LogLevel.Warning, "could not use {Path}, so large fetches may begin again after a restart: {Reason}")]
    public static partial void ListFailed(ILogger logger, string path, string reason);
}
