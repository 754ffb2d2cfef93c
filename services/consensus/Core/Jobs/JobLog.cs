namespace Cluster.Consensus.Jobs;

/// <summary>Log messages of long jobs, in the facility <c>cluster</c>.</summary>
internal static partial class JobLog
{
    [LoggerMessage(1080, LogLevel.Information, "{Job} is running: {Examined} pins examined, {Changed} changed, {Failed} failed")]
    internal static partial void Progress(ILogger logger, JobKey job, long examined, long changed, long failed);
}
