using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.RaftReplication;

/// <summary>Log messages of the facility <c>raft</c>. Event ids 1104, 1105 and 1150 to 1179.</summary>
internal static partial class RaftLogMessages
{
    /// <summary>Returns a logger for added and removed pins; null if these messages are disabled.</summary>
    internal static Action<IReadOnlyList<StateOperation>>? Committed(ILogger logger)
    {
        if (!logger.IsEnabled(LogLevel.Information))
            return null;
        return operations =>
        {
            for (var i = 0; i < operations.Count; i++)
            {
                if (SystemRecordKinds.IsRecord(operations[i].Cid.Bytes))
                    continue;
                switch (operations[i].Kind)
                {
                    case StateOperationKind.Pin or StateOperationKind.Strengthen:
                        RaftPinned(logger, operations[i].Cid);
                        break;
                    case StateOperationKind.Unpin or StateOperationKind.Expire:
                        RaftUnpinned(logger, operations[i].Cid);
                        break;
                    case StateOperationKind.Review or StateOperationKind.Reallocate or StateOperationKind.Recompute or StateOperationKind.UseClaims:
                        break;
                    default:
                        throw OperationKinds.CreateUnknownError(operations[i].Kind);
                }
            }
        };
    }

    [LoggerMessage(EventId = 1179, Level = LogLevel.Warning, Message = "{File} was damaged or lost, and is restored from its copy")]
    internal static partial void MembersRestored(ILogger logger, string file);

    [LoggerMessage(1104, LogLevel.Information, "pin committed to global state: {Cid}")]
    private static partial void RaftPinned(ILogger logger, Cid cid);

    [LoggerMessage(1105, LogLevel.Information, "unpin committed to global state: {Cid}")]
    private static partial void RaftUnpinned(ILogger logger, Cid cid);

    [LoggerMessage(1150, LogLevel.Information, "initializing raft cluster with the following voters:\n{Voters}\n\n")]
    internal static partial void Initializing(ILogger logger, string voters);

    [LoggerMessage(1151, LogLevel.Information, "existing Raft state found! raft.InitPeerset will be ignored")]
    internal static partial void ExistingState(ILogger logger);

    [LoggerMessage(1152, LogLevel.Information, "Current Raft Leader: {Leader}")]
    internal static partial void Leader(ILogger logger, PeerId leader);

    [LoggerMessage(1153, LogLevel.Warning, "there is no Raft leader")]
    internal static partial void NoLeader(ILogger logger);

    [LoggerMessage(1154, LogLevel.Information, "fetching the whole pinset from {Leader}, because its log no longer reaches back to this peer's state")]
    internal static partial void FetchingState(ILogger logger, PeerId leader);

    [LoggerMessage(1155, LogLevel.Warning, "could not fetch the pinset from {Leader}, retrying: {Error}")]
    internal static partial void StateNotFetched(ILogger logger, PeerId leader, string error);

    [LoggerMessage(1156, LogLevel.Critical, "log or pinset cannot be written, starting again: {Error}")]
    internal static partial void ApplyFailed(ILogger logger, string error);

    [LoggerMessage(1157, LogLevel.Information, "peer added to Raft: {Peer}")]
    internal static partial void PeerAdded(ILogger logger, PeerId peer);

    [LoggerMessage(1158, LogLevel.Information, "peer removed from Raft: {Peer}")]
    internal static partial void PeerRemoved(ILogger logger, PeerId peer);

    [LoggerMessage(1162, LogLevel.Error, """
        ***** ipfs-cluster consensus start timed out (tips below) *****
        {Reason}
        Possible reasons:
        - A majority of the members does not run, or does not reach this peer at its address: see 'peer_addresses' and the peerstore file.
        - The peers have different secrets, or different lists in 'consensus.raft.init_peerset'.
        - The cluster removed this peer: start it with '--bootstrap' and the address of a member.
        - This peer has the data of another cluster: run 'ipfs-cluster-service state cleanup', then start it with '--bootstrap'.
        """)]
    internal static partial void NotReady(ILogger logger, string reason);

    [LoggerMessage(1163, LogLevel.Error, """
        the cluster has removed this peer, or never had it as a member
        {Reason}
        To join the cluster, start this peer with '--bootstrap' and the address of a member.
        """)]
    internal static partial void NotMember(ILogger logger, string reason);

    [LoggerMessage(1170, LogLevel.Information, "Raft cluster ID: {Id:x16}")]
    internal static partial void ClusterId(ILogger logger, ulong id);

    [LoggerMessage(1171, LogLevel.Error, """
        {Peer} is in another Raft cluster ({Remote}) than this peer ({Local}); their pinsets are kept apart
        Most likely a peer lost or replaced its data and was started without '--bootstrap'. Stop the peers that have the wrong pinset.
        On each, run 'ipfs-cluster-service state export' if it took pins that you need, then 'state cleanup', and start it with '--bootstrap'.
        """)]
    internal static partial void OtherCluster(ILogger logger, PeerId peer, string remote, string local);

    [LoggerMessage(1174, LogLevel.Error, """
        the Raft log has forked: {Peer} has committed other changes than this peer; their pinsets are kept apart
        Most likely the data of a member was restored from an older copy. On each peer that has no leader, stop the peer, save its pins with
        'ipfs-cluster-service state export', run 'state cleanup', and start it with '--bootstrap'. Then pin what the cluster lacks.
        """)]
    internal static partial void OtherLog(ILogger logger, PeerId peer);

    [LoggerMessage(1175, LogLevel.Error, "{Explanation}")]
    internal static partial void Forked(ILogger logger, string explanation);

    [LoggerMessage(1176, LogLevel.Warning, """
        this peer serves reads from its own pinset, but changes, unpins and collects nothing until it has caught up with a Raft leader
        {Reason}
        """)]
    internal static partial void ServingWithoutLeader(ILogger logger, string reason);

    [LoggerMessage(1177, LogLevel.Information, "this peer has caught up with the Raft leader")]
    internal static partial void CaughtUp(ILogger logger);

    [LoggerMessage(1172, LogLevel.Debug, "could not confirm that {Peer} is in this cluster: {Reason}")]
    internal static partial void NotConfirmed(ILogger logger, PeerId peer, string reason);

    [LoggerMessage(1173, LogLevel.Information, "{Peer} lost its leadership while it added this peer; taking its list of members to vote")]
    internal static partial void CompletingJoin(ILogger logger, PeerId peer);

    [LoggerMessage(1161, LogLevel.Warning, "the cluster has removed this peer")]
    internal static partial void Removed(ILogger logger);

    [LoggerMessage(1159, LogLevel.Information, "the data of {Folder} was moved to {Backup}")]
    internal static partial void PutAside(ILogger logger, string folder, string backup);

    [LoggerMessage(1160, LogLevel.Error, "could not commit: {Error}")]
    internal static partial void CommitFailed(ILogger logger, string error);
}
