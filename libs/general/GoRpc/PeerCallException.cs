namespace GoRpc;

/// <summary>Thrown when another peer responds to a call with an error.</summary>
public sealed class PeerCallException(string message, CallErrorKind kind) : Exception(message)
{
    /// <summary>Origin of the error. Combined responses omit a peer that does not trust this one.</summary>
    public CallErrorKind Kind { get; } = kind;

    /// <inheritdoc cref="ResponseHeader.Cause"/>
    public string? Cause { get; init; }
}
