namespace Libp2p;

/// <summary>A connection could not be secured.</summary>
public class HandshakeException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>Thrown when another peer than the expected one responds.</summary>
public sealed class PeerMismatchException(PeerId expected, PeerId actual)
    : HandshakeException($"Peer ID mismatch: expected {expected}, but the address belongs to {actual}.")
{
    /// <summary>The peer that was dialled.</summary>
    public PeerId Expected { get; } = expected;

    /// <summary>The peer that responded.</summary>
    public PeerId Actual { get; } = actual;
}
