using System.Collections.ObjectModel;
using Cluster.Contracts;

namespace Cluster.Consensus;

/// <summary>Why a request cannot be fulfilled; each kind is one gRPC status.</summary>
public enum ClusterErrorKind
{
    /// <summary>The request itself is wrong.</summary>
    InvalidArgument,

    /// <summary>The requested item does not exist.</summary>
    NotFound,

    /// <summary>Not in the present state of the peer or the pin.</summary>
    FailedPrecondition,

    /// <summary>Too few peers, or too much is waiting.</summary>
    ResourceExhausted,

    /// <summary>A part of the peer is not there right now; retry.</summary>
    Unavailable,

    /// <summary>The other peer does not trust this one. Combined responses omit it.</summary>
    NotTrusted,

    /// <summary>The role or the quota of the caller does not allow it.</summary>
    Denied,

    /// <summary>The item to create exists.</summary>
    AlreadyExists,

    /// <summary>Not with this kind of consensus.</summary>
    Unimplemented,

    /// <summary>An internal error, such as of the disk or the IPFS daemon.</summary>
    Internal,
}

/// <summary>A refusal or failure with the text that users get.</summary>
public sealed class ClusterException : Exception, IHasErrorCause
{
    /// <summary>An internal error.</summary>
    public ClusterException()
        : this(ClusterErrorKind.Internal, "internal error")
    {
    }

    /// <summary>An internal error.</summary>
    public ClusterException(string message)
        : this(ClusterErrorKind.Internal, message)
    {
    }

    /// <summary>An internal error with the exception behind it.</summary>
    public ClusterException(string message, Exception innerException)
        : this(ClusterErrorKind.Internal, message, innerException)
    {
    }

    /// <summary>An error of a kind.</summary>
    public ClusterException(ClusterErrorKind kind, string message, Exception? innerException = null)
        : this(kind, kind == ClusterErrorKind.Denied ? ErrorCause.Forbidden : ErrorCause.Unspecified, message, innerException)
    {
    }

    /// <summary>An error of a kind, with a cause by which programs tell it from others of that kind.</summary>
    public ClusterException(ClusterErrorKind kind, ErrorCause cause, string message, Exception? innerException = null)
        : base(message, innerException) => (Kind, Cause) = (kind, cause);

    /// <summary>Kind of the error.</summary>
    public ClusterErrorKind Kind { get; }

    /// <inheritdoc/>
    public ErrorCause Cause { get; }

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> Facts { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Why another peer gave no response, if that is the cause.</summary>
    public PeerCalls.PeerError? PeerError { get; init; }

    /// <summary>Returns the error for a CID that is not in the pinset, or not among the caller's pins.</summary>
    public static ClusterException NotPinned() => new(ClusterErrorKind.NotFound, ErrorCause.NotPinned, Model.PinValidation.NotInPinset);

    /// <summary>Returns one refusal with the reasons of all, or null without any. The first gives it its kind and its cause.</summary>
    public static ClusterException? Join(params IEnumerable<ClusterException?> refusals)
    {
        var all = refusals.OfType<ClusterException>().ToList();
        if (all.Count < 2)
            return all.FirstOrDefault();
        var facts = all.SelectMany(static each => each.Facts).DistinctBy(static fact => fact.Key).ToDictionary();
        var causes = all.Select(static each => each.Cause).Except([all[0].Cause, ErrorCause.Unspecified]);
        facts["also"] = string.Join(',', causes.Select(static cause => cause.ToName()));
        return new(all[0].Kind, all[0].Cause, string.Join(". Also, ", all.Select(static each => each.Message))) { Facts = facts };
    }

    /// <summary>Returns this error with a cause, and with the facts that the comment of the cause lists.</summary>
    public ClusterException WithCause(ErrorCause cause, params (string Name, object Value)[] facts) =>
        new(Kind, cause, Message, InnerException)
        {
            Facts = facts.ToDictionary(static fact => fact.Name, static fact => FormattableString.Invariant($"{fact.Value}")),
        };
}
