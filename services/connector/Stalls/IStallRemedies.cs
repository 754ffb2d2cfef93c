using KuboRpc;

namespace Cluster.Connector.Stalls;

/// <summary>The result of an attempt to reconnect the IPFS daemon for a stalled pin.</summary>
public enum Reconnection
{
    /// <summary>No other peer is known to have the block that the pin waits for.</summary>
    NoHolder,

    /// <summary>Another peer has the block, but no new connection to its IPFS daemon was made.</summary>
    NotMade,

    /// <summary>The two IPFS daemons have a new connection.</summary>
    Made,

    /// <summary>Bytes were arriving from that IPFS daemon, so the connection was left alone. They have stopped since.</summary>
    NotNeeded,
}

/// <summary>The remedies for a stalled fetch. They log their own errors, because the pin keeps the error of the IPFS daemon.</summary>
public interface IStallRemedies
{
    /// <inheritdoc cref="KuboClient.RedialOrigins"/>
    void RedialOrigins(KuboPinRequest request);

    /// <summary>Reconnects the IPFS daemon to that of a peer which has the first missing block of a pin.</summary>
    /// <remarks>While bytes arrive from there, it waits instead.</remarks>
    Task<Reconnection> ReconnectAsync(KuboPinRequest request, CancellationToken cancellationToken);

    /// <summary>Copies the missing blocks of a pin from other peers, and reports the size of each. Returns true if none is left.</summary>
    /// <exception cref="KuboException">The disk of the IPFS daemon is full, or it is away.</exception>
    Task<bool> CopyAsync(KuboPinRequest request, Action<int> onReceived, CancellationToken cancellationToken);
}
