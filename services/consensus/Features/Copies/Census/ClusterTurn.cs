using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>
/// Lets one peer at a time do some work. A peer first takes the turn and then asks the others whether they have taken it too, so of two
/// peers that begin at once, at least one sees the other. The turn is only in memory, so a peer that dies or is cut off delays no other.
/// Thread-safe.
/// </summary>
/// <param name="poll">Asks the others.</param>
/// <param name="method">The call by which a peer asks whether another one has taken the turn.</param>
public abstract class ClusterTurn<TResponse>(MemberPoll poll, PeerMethod<V1.Empty, TResponse> method) : IDisposable
    where TResponse : class
{
    private readonly SemaphoreSlim _lock = new(1);

    /// <summary>Responds to another peer.</summary>
    public Task<TResponse> HandleAsync(PeerId caller, V1.Empty request, CancellationToken cancellationToken) =>
        Task.FromResult(CreateResponse(isTaken: _lock.CurrentCount == 0));

    public void Dispose()
    {
        _lock.Dispose();
        GC.SuppressFinalize(this);
    }

    protected abstract TResponse CreateResponse(bool isTaken);

    /// <summary>Returns the other peers whose turn counts.</summary>
    protected abstract Task<IEnumerable<PeerId>> ListOthersAsync(CancellationToken cancellationToken);

    /// <summary>Takes the turn while the work runs. The work gets the answers of the others, and decides whether to go on.</summary>
    protected async Task<T> TakeAsync<T>(
        Func<(PeerId Peer, MemberAnswer<TResponse> Answer)[], Task<T>> work, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            return await work(await AskOthersAsync(cancellationToken));
        }
        finally
        {
            _lock.Release();
        }
    }

    protected async Task<(PeerId Peer, MemberAnswer<TResponse> Answer)[]> AskOthersAsync(CancellationToken cancellationToken)
    {
        var others = await ListOthersAsync(cancellationToken);
        return await Task.WhenAll(others.Select(async peer => (peer, await poll.AskAsync(peer, method, new(), cancellationToken))));
    }
}
