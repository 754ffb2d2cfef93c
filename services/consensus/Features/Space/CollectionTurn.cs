using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>
/// Lets one peer at a time collect garbage, so that the others go on taking adds. A peer first claims the turn and then asks the others
/// whether they claim it too. Of two peers that do so at once, at least one therefore sees the other and gives up. The turn is only in
/// memory, so a peer that dies or is cut off delays no other peer. Thread-safe, for one local claimant.
/// </summary>
public sealed class CollectionTurn(IPeerCalls calls, IConsensus consensus, MetricCache metrics)
{
    private int _isClaimed;

    /// <summary>The call by which a peer asks whether another one claims the turn.</summary>
    public static PeerMethod<V1.Empty, V1.CollectionTurn> Method { get; } = new()
    {
        Protocol = "/cluster-micro/gc-turn/1.0.0",
        Request = FrameCodec.Of(V1.Empty.Parser),
        Response = FrameCodec.Of(V1.CollectionTurn.Parser),
        MaxStreamsPerPeer = 2,
        Timeout = TimeSpan.FromSeconds(5),
        Access = PeerAccess.Anyone,
    };

    /// <summary>Responds to <see cref="Method"/>.</summary>
    public Task<V1.CollectionTurn> HandleAsync(PeerId caller, V1.Empty request, CancellationToken cancellationToken) =>
        Task.FromResult(new V1.CollectionTurn { Claimed = Volatile.Read(ref _isClaimed) == 1 });

    /// <summary>Runs a collection if no other peer claims the turn, and returns whether it did.</summary>
    public Task<bool> TryRunAsync(Func<Task> collect, CancellationToken cancellationToken) =>
        TryRunAsync(collect, isUrgent: false, cancellationToken);

    /// <summary>Does the same, but runs an urgent collection beside those of other peers.</summary>
    public async Task<bool> TryRunAsync(Func<Task> collect, bool isUrgent, CancellationToken cancellationToken)
    {
        Interlocked.Exchange(ref _isClaimed, 1);
        try
        {
            // An untrusted peer could claim the turn indefinitely.
            var others = (await consensus.PeersAsync(cancellationToken))
                .Where(peer => peer != calls.LocalPeer && consensus.IsTrusted(peer) && metrics.IsServing(peer));
            var responses = await calls.CallAllAsync(others, Method, new V1.Empty(), cancellationToken);
            if (!isUrgent && responses.Any(static response => MayClaim(response.Result)))
                return false;
            await collect();
            return true;
        }
        finally
        {
            Volatile.Write(ref _isClaimed, 0);
        }
    }

    /// <summary>
    /// A peer that still pings but is slow to respond may well be collecting. One without the method never does so by itself.
    /// </summary>
    private static bool MayClaim(PeerResult<V1.CollectionTurn> result) =>
        result.Succeeded ? result.Value.Claimed : result.Error.Kind is PeerFailure.Busy or PeerFailure.TimedOut;
}
