using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus;

/// <summary>Log messages of the facility <c>cluster</c>. Event ids 1000 to 1099.</summary>
internal static partial class ClusterLog
{
    [LoggerMessage(1099, LogLevel.Information, "starting {Release}")]
    public static partial void Starting(ILogger logger, string release);

    [LoggerMessage(1000, LogLevel.Information, "IPFS Cluster v{Version} listening on:\n{Addresses}\n\n")]
    internal static partial void Listening(ILogger logger, string version, string addresses);

    [LoggerMessage(1001, LogLevel.Information, "Cluster Peers (without including ourselves):")]
    internal static partial void ClusterPeers(ILogger logger);

    [LoggerMessage(1002, LogLevel.Information, "    - {Peer}")]
    internal static partial void ClusterPeer(ILogger logger, string peer);

    [LoggerMessage(1003, LogLevel.Information, "Waiting for IPFS to be ready...")]
    internal static partial void WaitingForIpfs(ILogger logger);

    [LoggerMessage(1004, LogLevel.Information, "IPFS is ready. Peer ID: {Id}")]
    internal static partial void IpfsIsReady(ILogger logger, string id);

    [LoggerMessage(1005, LogLevel.Warning, "ipfs does not seem to be available after {Tries} retries")]
    internal static partial void IpfsNotReady(ILogger logger, int tries);

    [LoggerMessage(1006, LogLevel.Information, "** IPFS Cluster is READY **")]
    internal static partial void Ready(ILogger logger);

    [LoggerMessage(1007, LogLevel.Information, "shutting down Cluster")]
    internal static partial void ShuttingDown(ILogger logger);

    [LoggerMessage(1008, LogLevel.Warning, "attempting to leave the cluster. This may take some seconds")]
    internal static partial void Leaving(ILogger logger);

    [LoggerMessage(1017, LogLevel.Warning, "no other peer is there to keep the pinset: leave_on_shutdown has no effect, and the pinset stays")]
    internal static partial void LastPeerStays(ILogger logger);

    [LoggerMessage(1009, LogLevel.Error, "leaving cluster: {Error}")]
    internal static partial void LeavingFailed(ILogger logger, string error);

    [LoggerMessage(1014, LogLevel.Information, "left the cluster; removed the local pinset")]
    internal static partial void Left(ILogger logger);

    [LoggerMessage(1015, LogLevel.Information, "peer no longer in peerset. Initiating shutdown")]
    internal static partial void NoLongerInPeerset(ILogger logger);

    [LoggerMessage(1010, LogLevel.Information, "pinning {Cid} {Where}:")]
    internal static partial void Pinning(ILogger logger, Cid cid, string where);

    [LoggerMessage(1016, LogLevel.Debug, "obtainAllocations: {Cid}: factors: {Minimum}/{Maximum}, current: {Current}, priority: {Priority}, result: [{Result}]")]
    internal static partial void Allocated(ILogger logger, string cid, int minimum, int maximum, int current, int priority, string result);

    /// <param name="logger">Facility <c>dsstate</c>.</param>
    /// <param name="after">The last change that the watcher knows.</param>
    /// <param name="sequence">The last change.</param>
    [LoggerMessage(1040, LogLevel.Debug, "a watcher of the pinset continues after change {After} of {Sequence}")]
    internal static partial void Watching(ILogger logger, ulong after, ulong sequence);

    /// <param name="logger">Facility <c>dsstate</c>.</param>
    /// <param name="pins">Size of the pinset.</param>
    /// <param name="sequence">The last change in it.</param>
    [LoggerMessage(1041, LogLevel.Debug, "sending the whole pinset to a watcher: {Pins} pins, change {Sequence}")]
    internal static partial void SendingPinset(ILogger logger, ulong pins, ulong sequence);

    [LoggerMessage(1011, LogLevel.Information, "IPFS cluster unpinning:{Cid}")]
    internal static partial void Unpinning(ILogger logger, Cid cid);

    [LoggerMessage(1012, LogLevel.Information, "Unpinning {Cid}: pin expired at {Time}")]
    internal static partial void Expired(ILogger logger, Cid cid, string time);

    [LoggerMessage(1013, LogLevel.Error, "Not enough candidates to allocate {Cid}:\n{Details}")]
    internal static partial void NotEnoughCandidates(ILogger logger, string cid, string details);

    [LoggerMessage(1020, LogLevel.Warning, "metric alert for {Name}: Peer: {Peer}.")]
    internal static partial void MetricAlert(ILogger logger, string name, PeerId peer);

    [LoggerMessage(1021, LogLevel.Warning, "repinning is disabled. Will not re-allocate cids from {Peer}")]
    internal static partial void RepinningDisabled(ILogger logger, PeerId peer);

    [LoggerMessage(1022, LogLevel.Information, "repinned {Cid} out of {Peer}")]
    internal static partial void Repinned(ILogger logger, Cid cid, PeerId peer);

    [LoggerMessage(1030, LogLevel.Error, "state sync: {Error}")]
    internal static partial void StateSyncFailed(ILogger logger, string error);

    [LoggerMessage(1032, LogLevel.Warning, "could not flush the state: {Error}")]
    internal static partial void TidyFailed(ILogger logger, string error);

    [LoggerMessage(1033, LogLevel.Error, "unexpected error in a call")]
    internal static partial void UnexpectedFailure(ILogger logger, Exception exception);

    [LoggerMessage(EventId = 1035, Message = "{Message}")]
    internal static partial void TookOver(ILogger logger, LogLevel level, string message);
}
