using Microsoft.Extensions.Logging;

namespace Cluster.IpfsUploads;

internal static partial class UploadLog
{
    [LoggerMessage(12001, LogLevel.Information, "blocks go through the connector: {Reason}", EventName = "NoDirectImport")]
    public static partial void NoDirectImport(ILogger logger, string reason);

    [LoggerMessage(12002, LogLevel.Information, "could not report an upload to the connector: {Reason}", EventName = "NotReported")]
    public static partial void NotReported(ILogger logger, string reason);

    [LoggerMessage(12003, LogLevel.Debug, "the connector did not take a small upload, streaming it: {Reason}", EventName = "Streaming")]
    public static partial void Streaming(ILogger logger, string reason);
}
