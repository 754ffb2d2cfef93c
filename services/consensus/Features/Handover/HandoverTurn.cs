using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Handover;

/// <summary>Lets one handover run at a time among the trusted peers that reach each other. Thread-safe.</summary>
internal sealed class HandoverTurn(IConsensus consensus, KnownMembers known, IPeerCalls calls, MemberPoll poll)
    : ClusterTurn<V1.HandoverTurnResponse>(poll, Method)
{
    public static PeerMethod<V1.Empty, V1.HandoverTurnResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/handover-turn/1.0.0",
        Request = FrameCodec.Of(V1.Empty.Parser),
        Response = FrameCodec.Of(V1.HandoverTurnResponse.Parser),
        MaxResponseBytes = 1 << 10,
        MaxStreamsPerPeer = 4,
        Timeout = TimeSpan.FromSeconds(5),
        Access = PeerAccess.Anyone,
    };

    /// <summary>Runs a handover in its turn, and passes it the members that may be writing unheard. A dry run takes no turn.</summary>
    /// <exception cref="ClusterException">Another peer is running a handover.</exception>
    public async Task<T> RunAsync<T>(bool isDryRun, Func<PeerId[], Task<T>> handOver, CancellationToken cancellationToken)
    {
        if (isDryRun)
            return await handOver(ListUnheard(await AskOthersAsync(cancellationToken)));
        return await TakeAsync(
            others => Array.FindAll(others, static other => IsRunning(other.Answer)) is [var rival, ..]
                ? throw new ClusterException(
                    ClusterErrorKind.FailedPrecondition,
                    $"the peer {rival.Peer} is running another handover: try again when that has ended")
                : handOver(ListUnheard(others)),
            cancellationToken);
    }

    protected override V1.HandoverTurnResponse CreateResponse(bool isTaken) => new() { Running = isTaken };

    protected override async Task<IEnumerable<PeerId>> ListOthersAsync(CancellationToken cancellationToken) =>
        (await known.GetQuorumAsync(cancellationToken)).Members.Where(peer => peer != calls.LocalPeer);

    private static bool IsRunning(MemberAnswer<V1.HandoverTurnResponse> answer) =>
        answer is Responded<V1.HandoverTurnResponse> { Response.Running: true };

    /// <remarks>An older peer has no handovers, and a Raft member that is cut off commits nothing, so neither is listed.</remarks>
    private PeerId[] ListUnheard((PeerId Peer, MemberAnswer<V1.HandoverTurnResponse> Answer)[] others) => consensus.HasExplicitPeerset
        ? []
        : [.. others.Where(static other => other.Answer is Silent<V1.HandoverTurnResponse> or Distrusting<V1.HandoverTurnResponse>)
            .Select(static other => other.Peer)];
}
