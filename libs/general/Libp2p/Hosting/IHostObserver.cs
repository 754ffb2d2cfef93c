namespace Libp2p;

/// <summary>
/// Receives connection events of a host. Calls for one connection are sequential, on any thread. Implementations must return quickly and
/// not throw.
/// </summary>
public interface IHostObserver
{
    /// <summary>Called when an inbound connection failed before it was authenticated.</summary>
    /// <param name="remote">The remote address; not authenticated.</param>
    /// <param name="failure">The probable cause; <see cref="DialFailure.OtherNetwork"/> for another pre-shared key.</param>
    /// <param name="reason">Error message.</param>
    void OnInboundFailed(Multiaddr remote, DialFailure failure, string reason)
    {
    }

    /// <summary>A connection is usable.</summary>
    void OnConnected(PeerConnection connection)
    {
    }

    /// <summary>Called after identify: the peer's protocols are in the peerstore.</summary>
    void OnIdentified(PeerConnection connection)
    {
    }

    /// <summary>Called after an identify push with changed protocols or addresses.</summary>
    void OnUpdated(PeerConnection connection)
    {
    }

    /// <summary>Called when two machines use the same identity, such as after a disk was copied.</summary>
    /// <param name="peer">The identity; the host's own if another machine uses it too.</param>
    /// <param name="addresses">Where the machines are, or the other one.</param>
    void OnIdentityShared(PeerId peer, IReadOnlyList<Multiaddr> addresses)
    {
    }

    /// <summary>A connection ended.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="last">Whether no other connection to that peer is left.</param>
    void OnDisconnected(PeerConnection connection, bool last)
    {
    }
}
