namespace Libp2p;

/// <summary>A way to reach other hosts, beneath security and multiplexing.</summary>
public interface ITransport
{
    /// <summary>Whether addresses of this form can be dialled.</summary>
    bool CanDial(Multiaddr address);

    /// <summary>Whether addresses of this form can be listened on.</summary>
    bool CanListen(Multiaddr address);

    /// <summary>Connects to an address.</summary>
    /// <exception cref="TransportException">The address cannot be reached; <see cref="TransportException.Failure"/> is the reason.</exception>
    Task<RawConnection> DialAsync(Multiaddr address, CancellationToken cancellationToken);

    /// <summary>Connects to an address of a peer, for a transport that has to know the peer.</summary>
    /// <exception cref="TransportException">The address cannot be reached; <see cref="TransportException.Failure"/> is the reason.</exception>
    Task<RawConnection> DialAsync(Multiaddr address, PeerId peer, CancellationToken cancellationToken) => DialAsync(address, cancellationToken);

    /// <summary>Connects to an address from a port that is not listened on, for a transport that otherwise uses one.</summary>
    /// <exception cref="TransportException">The address cannot be reached; <see cref="TransportException.Failure"/> is the reason.</exception>
    Task<RawConnection> DialFromAnyPortAsync(Multiaddr address, CancellationToken cancellationToken) => DialAsync(address, cancellationToken);

    /// <summary>Connects to an address from a port of the caller's choice, for a transport that has ports.</summary>
    /// <exception cref="TransportException">The address cannot be reached; <see cref="TransportException.Failure"/> is the reason.</exception>
    Task<RawConnection> DialFromPortAsync(Multiaddr address, int port, CancellationToken cancellationToken) => DialFromAnyPortAsync(address, cancellationToken);

    /// <summary>Starts to listen.</summary>
    /// <exception cref="TransportException">The address cannot be listened on.</exception>
    Task<ITransportListener> ListenAsync(Multiaddr address, CancellationToken cancellationToken);
}

/// <summary>An address that is listened on; disposing it stops that.</summary>
public interface ITransportListener : IAsyncDisposable
{
    /// <summary>The actual address, with the port that the system assigned if none was given.</summary>
    Multiaddr Address { get; }

    /// <summary>The next connection; null when the listener was disposed.</summary>
    Task<RawConnection?> AcceptAsync(CancellationToken cancellationToken);
}

/// <summary>A connection of a transport: neither authenticated nor encrypted.</summary>
/// <param name="Stream">The data.</param>
/// <param name="Local">The local address.</param>
/// <param name="Remote">The remote address.</param>
public sealed record RawConnection(Stream Stream, Multiaddr Local, Multiaddr Remote)
{
    /// <summary>Whether an outbound connection leaves from a port that is listened on.</summary>
    public bool FromListenPort { get; init; }

    /// <summary>Limits of the relay for the connection; null for a direct one, and for a relay without limits.</summary>
    public Relay.CircuitLimit? Limit { get; init; }

    /// <summary>Reads the counters of the link, if the transport has them.</summary>
    internal Func<Transport.LinkCounters?>? ReadCounters { get; init; }

    /// <summary>Tells the transport whether the link has proved to be fast, so that it may queue more.</summary>
    internal Action<bool>? OnSpeedChanged { get; init; }
}

/// <summary>Why a transport did not connect.</summary>
public enum TransportFailure
{
    /// <summary>The connection was refused.</summary>
    Refused,

    /// <summary>No way leads there.</summary>
    Unreachable,

    /// <summary>The attempt timed out.</summary>
    TimedOut,

    /// <summary>The address is in use, not of this machine, or not permitted.</summary>
    AddressUnavailable,

    /// <summary>Anything else.</summary>
    Other,
}

/// <summary>A transport could not connect or listen.</summary>
public sealed class TransportException(TransportFailure failure, string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>The reason.</summary>
    public TransportFailure Failure { get; } = failure;
}
