namespace Libp2p;

/// <summary>Thrown when the remote peer violates multistream-select or does not support it.</summary>
public sealed class NegotiationException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>Thrown when the remote peer supports none of the proposed protocols.</summary>
public sealed class ProtocolNotSupportedException(IReadOnlyList<string> protocols)
    : IOException($"The peer supports none of the protocols {string.Join(", ", protocols)}.")
{
    /// <summary>The proposed protocols, in order.</summary>
    public IReadOnlyList<string> Protocols { get; } = protocols;
}
