using Cluster.Contracts;
using Cluster.Model;

namespace Cluster.Consensus.Pinning;

/// <summary>The reason why a pin is invalid: the text of v1.1.6, and its cause.</summary>
internal sealed record PinRejection(ErrorCause Cause, string Message)
{
    /// <summary>Checks a pin that has its defaults, in the order of v1.1.6. Returns null if it may replace the existing one.</summary>
    public static PinRejection? Find(Pin pin, Pin? existing, GoTime now)
    {
        if (ShardRule.FindConflict(pin, existing) is { } conflict)
            return new(pin.Type == PinType.Data ? ErrorCause.StoredInShards : ErrorCause.Unspecified, conflict);
        if (pin.Cid.IsDefined && FindInOptions(pin.Options, now) is { } wrong)
            return wrong;
        return PinValidation.Check(pin, existing, now) is { } text
            ? new(PinValidation.WeakensRecursivePin(pin, existing) ? ErrorCause.PinnedRecursively : ErrorCause.Unspecified, text)
            : null;
    }

    /// <summary>Checks the options alone, which an upload has before its CID is known.</summary>
    public static PinRejection? FindInOptions(PinOptions options, GoTime now)
    {
        if (options.Replication.Validate() is { } wrong)
            return new(ErrorCause.InvalidReplication, wrong);
        return PinValidation.CheckExpiry(options, now) is { } expired ? new(ErrorCause.ExpiryInPast, expired) : null;
    }

    public ClusterException ToException(ClusterErrorKind kind = ClusterErrorKind.FailedPrecondition) => new(kind, Cause, Message);
}
