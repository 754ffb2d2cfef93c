using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>Lets one peer at a time collect garbage, so that the others go on taking adds. Thread-safe.</summary>
public sealed class CollectionTurn(IPeerCalls calls, MemberPoll poll, IConsensus consensus, MetricCache metrics)
    : ClusterTurn<V1.CollectionTurn>(poll, Method)
{
    public static PeerMethod<V1.Empty, V1.CollectionTurn> Method { get; } = new()
    {
        Protocol = "/cluster-micro/gc-turn/1.0.0",
        Request = FrameCodec.Of(V1.Empty.Parser),
        Response = FrameCodec.Of(V1.CollectionTurn.Parser),
        MaxStreamsPerPeer = 2,
        Timeout = TimeSpan.FromSeconds(5),
        Access = PeerAccess.Anyone,
    };

    /// <summary>Runs a collection if no other peer has taken the turn, and returns whether it did.</summary>
    public Task<bool> TryRunAsync(Func<Task> collect, CancellationToken cancellationToken) =>
        TryRunAsync(collect, isUrgent: false, cancellationToken);

    /// <summary>Does the same, but runs an urgent collection beside those of other peers.</summary>
    public Task<bool> TryRunAsync(Func<Task> collect, bool isUrgent, CancellationToken cancellationToken) => TakeAsync(
        async others =>
        {
            if (!isUrgent && others.Any(static other => MayCollect(other.Answer)))
                return false;
            await collect();
            return true;
        },
        cancellationToken);

    protected override V1.CollectionTurn CreateResponse(bool isTaken) => new() { Claimed = isTaken };

    // An untrusted peer could keep the turn indefinitely.
    protected override async Task<IEnumerable<PeerId>> ListOthersAsync(CancellationToken cancellationToken) =>
        (await consensus.PeersAsync(cancellationToken))
            .Where(peer => peer != calls.LocalPeer && consensus.IsTrusted(peer) && metrics.IsServing(peer));

    /// <summary>A peer that still pings but is slow to respond may well be collecting. An older one never does so by itself.</summary>
    private static bool MayCollect(MemberAnswer<V1.CollectionTurn> answer) =>
        answer is Responded<V1.CollectionTurn> { Response.Claimed: true } or Silent<V1.CollectionTurn> { IsSlow: true };
}
