using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Handover;

/// <summary>
/// Lets one handover run at a time among the trusted peers that reach each other. A peer takes its turn before it asks the others, so of
/// two that begin at once, at least one is refused. Thread-safe.
/// </summary>
internal sealed class HandoverTurn(IConsensus consensus, KnownMembers known, IPeerCalls calls) : IDisposable
{
    private readonly SemaphoreSlim _lock = new(1);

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

    public Task<V1.HandoverTurnResponse> HandleAsync(PeerId caller, V1.Empty request, CancellationToken cancellationToken) =>
        Task.FromResult(new V1.HandoverTurnResponse { Running = _lock.CurrentCount == 0 });

    /// <summary>Runs a handover in its turn, and passes it the members that may be writing unheard. A dry run takes no turn.</summary>
    /// <exception cref="ClusterException">Another peer is running a handover.</exception>
    public async Task<T> RunAsync<T>(bool isDryRun, Func<PeerId[], Task<T>> handOver, CancellationToken cancellationToken)
    {
        if (isDryRun)
            return await handOver((await AskAsync(cancellationToken)).Silent);
        await _lock.WaitAsync(cancellationToken);
        try
        {
            var (running, silent) = await AskAsync(cancellationToken);
            return running is [var peer, ..]
                ? throw new ClusterException(
                    ClusterErrorKind.FailedPrecondition, $"the peer {peer} is running another handover: try again when that has ended")
                : await handOver(silent);
        }
        finally
        {
            _lock.Release();
        }
    }

    public void Dispose() => _lock.Dispose();

    /// <remarks>An older peer has no handovers, and a Raft member that is cut off commits nothing, so neither counts as silent.</remarks>
    private async Task<(PeerId[] Running, PeerId[] Silent)> AskAsync(CancellationToken cancellationToken)
    {
        var others = (await known.GetQuorumAsync(cancellationToken)).Members.Where(peer => peer != calls.LocalPeer);
        var results = await calls.CallAllAsync(others, Method, new(), cancellationToken);
        var running = results.Where(static each => each.Result.Value is { Running: true });
        var silent = results.Where(each => each.Result.Error is { Kind: not PeerFailure.Unsupported } && !consensus.HasExplicitPeerset);
        return ([.. running.Select(static each => each.Peer)], [.. silent.Select(static each => each.Peer)]);
    }
}
