using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Log messages of long jobs, in the facility <c>cluster</c>. Event ids 1080 to 1089.</summary>
internal static partial class PlacementLog
{
    [LoggerMessage(1080, LogLevel.Information, "{Job} is running: {Examined} pins examined, {Changed} changed, {Failed} failed")]
    internal static partial void Progress(ILogger logger, JobKey job, long examined, long changed, long failed);

    [LoggerMessage(1081, LogLevel.Error, "could not continue the {Job}, retrying: {Reason}")]
    internal static partial void StepFailed(ILogger logger, JobKey job, string reason);

    [LoggerMessage(1082, LogLevel.Warning, "{Peer} is removed, but its pins may not all be repinned yet; the members go on: {Reason}")]
    internal static partial void RepinningUnconfirmed(ILogger logger, PeerId peer, string reason);
}
