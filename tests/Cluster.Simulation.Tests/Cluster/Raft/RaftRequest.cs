using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A message of <see cref="SimRaftEngine"/>. Its stream carries only a number by which the receiver finds it.</summary>
internal abstract record RaftRequest(PeerId Sender, long Term)
{
    public RaftResponse? Response { get; set; }
}

/// <summary>A request for a vote. A trial changes nothing, and keeps a member that is cut off from raising its term.</summary>
internal sealed record VoteRequest(PeerId Sender, long Term, long LastIndex, long LastTerm, bool IsTrial) : RaftRequest(Sender, Term);

internal sealed record AppendRequest(PeerId Sender, long Term, long Previous, long PreviousTerm, IRaftLogEntry[] Entries, long Committed)
    : RaftRequest(Sender, Term);

/// <summary>The notice that the leader's log begins after an index. It carries the members, and the receiver fetches the pinset.</summary>
internal sealed record SnapshotRequest(
    PeerId Sender, long Term, long Index, IRaftLogEntry Snapshot, IDataTransferObject Members, long MembersVersion)
    : RaftRequest(Sender, Term);

/// <param name="Term">The term of the receiver.</param>
/// <param name="IsAccepted">Whether the receiver has given its vote, or has the entries.</param>
/// <param name="LastIndex">The end of the receiver's log.</param>
internal sealed record RaftResponse(long Term, bool IsAccepted, long LastIndex);
