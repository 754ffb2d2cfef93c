using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>Log messages about the data that a peer finds at its start, in the facility <c>raft</c>. Event ids 1190 to 1199.</summary>
internal static partial class RaftStartLog
{
    [LoggerMessage(1190, LogLevel.Warning, "v1.1.6 was started on {Folder} and has no pins there. This peer goes on with its own pinset")]
    internal static partial void EmptyVersion1(ILogger logger, string folder);

    [LoggerMessage(1191, LogLevel.Debug, "could not ask {Address} for its cluster: {Reason}")]
    internal static partial void NotAsked(ILogger logger, Multiaddr address, string reason);

    [LoggerMessage(1192, LogLevel.Warning, "could not read {Folder}, so 'pin restore' may lack pins that this peer has had: {Reason}")]
    internal static partial void FormerDataUnreadable(ILogger logger, string folder, string reason);

    [LoggerMessage(1193, LogLevel.Warning, """
        the cluster lacks {Count} pins that this peer had in {Folder}, among them: {Cids}
        Either they were unpinned while this peer was away, or the cluster began with an export that lacks them. Their content stays in the
        IPFS daemon. 'ipfs-cluster-ctl pin ls --removed' on this peer lists them, and 'pin restore' there brings them back.
        """)]
    internal static partial void PinsMissing(ILogger logger, long count, string folder, string cids);

    [LoggerMessage(1194, LogLevel.Warning, "ended {Count} keys and users that the cluster accepted, although {Folder} had ended them")]
    internal static partial void EndingsRepeated(ILogger logger, int count, string folder);
}
