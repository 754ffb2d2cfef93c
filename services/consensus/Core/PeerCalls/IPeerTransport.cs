using Libp2p;

namespace Cluster.Consensus.PeerCalls;

/// <summary>
/// Carries the frames of a call to the <see cref="PeerCallServer"/> of another peer. The product uses libp2p for that, and a simulation
/// calls the other server directly. Thread-safe.
/// </summary>
public interface IPeerTransport
{
    PeerId LocalPeer { get; }

    /// <inheritdoc cref="IPeerCalls.IsConnected"/>
    bool IsConnected(PeerId peer);

    /// <summary>Sends a request and returns the responses. Disposing the enumerator early ends the call at the other peer.</summary>
    /// <exception cref="ClusterException">The call failed. The exception comes from <see cref="PeerError.ToException"/>.</exception>
    IAsyncEnumerable<byte[]> ExchangeAsync(PeerId peer, PeerMethod method, byte[] request, CancellationToken cancellationToken);
}
