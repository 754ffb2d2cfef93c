using Libp2p;
using Libp2p.Transfers;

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

    /// <inheritdoc cref="IPeerCalls.GetRoundTrip"/>
    TimeSpan? GetRoundTrip(PeerId peer) => null;

    /// <summary>Returns the time since the last sign of life from a peer; null if the transport has no connection to observe.</summary>
    TimeSpan? GetSilence(PeerId peer) => null;

    /// <summary>Sends a request and returns the responses. Disposing the enumerator early ends the call at the other peer.</summary>
    /// <exception cref="ClusterException">The call failed. The exception comes from <see cref="PeerError.ToException"/>.</exception>
    IAsyncEnumerable<byte[]> ExchangeAsync(PeerId peer, PeerMethod method, byte[] request, CancellationToken cancellationToken);

    /// <summary>Does the same under a watch. A transport that sees bytes and signs of life has the watch follow them.</summary>
    IAsyncEnumerable<byte[]> TransferAsync(PeerId peer, PeerMethod method, byte[] request, TransferWatch watch) =>
        ExchangeAsync(peer, method, request, watch.Token);
}
