using System.Diagnostics.CodeAnalysis;

namespace Cluster.Consensus.PeerCalls;

/// <summary>Why a peer gave no response.</summary>
public enum PeerFailure
{
    /// <summary>The peer lacks the protocol, as v1.1.6 does.</summary>
    Unsupported,

    /// <summary>The peer does not trust the caller.</summary>
    NotTrusted,

    /// <summary>Too many calls to the peer are in progress. That says nothing about its health.</summary>
    Busy,

    /// <summary>The peer did not respond within the method's time limit.</summary>
    TimedOut,

    /// <summary>There is no connection to the peer, or the peer broke off the call.</summary>
    Unreachable,
}

/// <summary>A failed call, with the message that users see.</summary>
public sealed record PeerError(PeerFailure Kind, string Message)
{
    /// <summary>The error of a call that ran out of time, in the words of v1.1.6.</summary>
    public static PeerError TimedOut { get; } = new(PeerFailure.TimedOut, "context deadline exceeded");

    /// <summary>The error of a peer that lacks the protocol. Whatever its release, it is treated like one of v1.1.6.</summary>
    public static PeerError Unsupported { get; } = new(PeerFailure.Unsupported, "it runs an older version, which cannot do this");

    /// <summary>The error of a call that found no free stream.</summary>
    public static PeerError Busy { get; } = new(PeerFailure.Busy, "it is busy with other requests");

    /// <summary>Returns an exception that carries this error.</summary>
    public ClusterException ToException()
    {
        var kind = Kind switch
        {
            PeerFailure.Unsupported => ClusterErrorKind.Unimplemented,
            PeerFailure.NotTrusted => ClusterErrorKind.NotTrusted,
            _ => ClusterErrorKind.Unavailable,
        };
        return new ClusterException(kind, Message) { PeerError = this };
    }
}

/// <summary>A response of a peer, or the reason why there is none.</summary>
public readonly record struct PeerResult<T>
    where T : class
{
    public PeerResult(T value) => Value = value;

    public PeerResult(PeerError error) => Error = error;

    public T? Value { get; }

    public PeerError? Error { get; }

    [MemberNotNullWhen(true, nameof(Value))]
    [MemberNotNullWhen(false, nameof(Error))]
    public bool Succeeded => Error is null;

    /// <summary>Returns the response.</summary>
    /// <exception cref="ClusterException">The call failed.</exception>
    public T GetValueOrThrow() => Succeeded ? Value : throw Error.ToException();
}
