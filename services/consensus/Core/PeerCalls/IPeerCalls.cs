using Libp2p;

namespace Cluster.Consensus.PeerCalls;

/// <summary>
/// Calls the methods of other peers. A call to the local peer goes straight to the handler. Failures are results, and only the caller's
/// own cancellation throws. Thread-safe.
/// </summary>
public interface IPeerCalls
{
    PeerId LocalPeer { get; }

    /// <summary>Returns whether a call to another peer needs no dial, which takes long if its machine is off.</summary>
    bool IsConnected(PeerId peer);

    /// <summary>Returns the shortest round trip to another peer; null if there is no connection, or no measurement yet.</summary>
    TimeSpan? GetRoundTrip(PeerId peer) => null;

    /// <summary>Calls a method that has one response.</summary>
    Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class;

    /// <summary>Calls a streaming method. If the call fails, the error is the last item.</summary>
    IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class;

    /// <summary>Calls several peers at the same time, and returns the results in their order.</summary>
    Task<(PeerId Peer, PeerResult<TResponse> Result)[]> CallAllAsync<TRequest, TResponse>(
        IEnumerable<PeerId> peers, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class =>
        Task.WhenAll(peers.Select(async peer => (peer, await CallAsync(peer, method, request, cancellationToken))));
}
