using Microsoft.Extensions.Logging;

namespace Cluster.Monitor;

/// <summary>Log messages of the monitor. Its facility is <c>monitor</c>; informers have v1.1.6's facilities.</summary>
internal static partial class MonitorLog
{
    /// <summary>Facility of the monitor.</summary>
    public const string Facility = "monitor";

    /// <summary>Facility of the disk informer.</summary>
    public const string DiskFacility = "diskinfo";

    [LoggerMessage(EventId = 4001, Level = LogLevel.Debug, Message = "the connector is unavailable: {Reason}")]
    public static partial void ConnectorGone(ILogger logger, string reason);

    [LoggerMessage(EventId = 4002, Level = LogLevel.Debug, Message = "metric alert for {Metric}: peer {Peer}")]
    public static partial void Alert(ILogger logger, string metric, string peer);

    [LoggerMessage(EventId = 4003, Level = LogLevel.Error, Message = "informer {Informer} failed")]
    public static partial void InformerFailed(ILogger logger, string informer, Exception failure);

    [LoggerMessage(EventId = 4004, Level = LogLevel.Warning, Message = "reported freespace is 0")]
    public static partial void NoFreeSpace(ILogger logger);

    [LoggerMessage(EventId = 4005, Level = LogLevel.Debug, Message = "call to the {Service} service failed: {Reason}")]
    public static partial void NotAnswered(ILogger logger, string service, string reason);

    [LoggerMessage(EventId = 4006, Level = LogLevel.Debug, Message = "the IPFS repository has {Size} of {Maximum} bytes")]
    public static partial void RepoSize(ILogger logger, ulong size, ulong maximum);

    [LoggerMessage(EventId = 4007, Level = LogLevel.Warning, Message = "after a restart, charts will have no samples until they are opened: {Reason}")]
    internal static partial void SeriesNotResumable(ILogger logger, string reason);
}
