namespace Cluster.Model;

/// <summary>Validates pins. All methods return the error text of v1.1.6, or null if the pin is valid.</summary>
public static class PinValidation
{
    public const string BadPin = "bad pin object";

    public const string FollowerMode = "this peer is configured to be in follower mode. Write operations are disabled";

    public const string NotInPinset = "pin is not part of the pinset";

    /// <summary>
    /// Checks the replication factors, the expiry and the existing pin, in the order of v1.1.6. The defaults must already be applied to
    /// <paramref name="pin"/>.
    /// </summary>
    public static string? Check(Pin pin, Pin? existing, GoTime now)
    {
        ArgumentNullException.ThrowIfNull(pin);
        if (!pin.Cid.IsDefined)
            return BadPin;
        if (pin.Options.Replication.Validate() is { } error)
            return error;
        if (CheckExpiry(pin.Options, now) is { } expired)
            return expired;
        if (existing is null)
            return null;
        if (existing.Type != pin.Type)
        {
            return "cannot repin CID with different tracking method, clear state with pin rm to proceed. "
                + $"New: {pin.Type.ToText()}. Was: {existing.Type.ToText()}";
        }

        if (WeakensRecursivePin(pin, existing))
        {
            return "cannot repin a CID which is already pinned in recursive mode (new pin is pinned as "
                + $"{pin.Options.Mode.ToText()}). Unpin it first.";
        }

        return CheckType(pin);
    }

    /// <summary>Checks that the options do not expire in the past.</summary>
    public static string? CheckExpiry(PinOptions options, GoTime now) =>
        !options.ExpireAt.IsZero && options.ExpireAt < now ? "pin.ExpireAt set before current time" : null;

    /// <summary>Returns whether a pin would replace a recursive one of its own type with a direct one.</summary>
    public static bool WeakensRecursivePin(Pin pin, Pin? existing) => existing is not null && existing.Type == pin.Type
        && PinDepth.ToMode(existing.MaxDepth) == PinMode.Recursive && pin.Options.Mode != PinMode.Recursive;

    /// <summary>Checks the requirements of the pin's type.</summary>
    public static string? CheckType(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        switch (pin.Type)
        {
            case PinType.Data:
                return pin.Reference.IsDefined ? "data pins should not reference other pins" : null;
            case PinType.Shard:
                // A shard with thousands of blocks has a second level of nodes.
                return pin.MaxDepth is not (1 or 2) ? "must pin shards go depth 1" : null;
            case PinType.ClusterDag:
                if (pin.MaxDepth != 0)
                    return "must pin roots directly";
                return pin.Reference.IsDefined ? null : "clusterDAG pins should reference a Meta pin";
            case PinType.Meta:
                if (pin.Allocations is { Count: > 0 })
                    return "meta pin should not specify allocations";
                return pin.Reference.IsDefined ? null : "metaPins should reference a ClusterDAG";
            default:
                return "unrecognized pin type";
        }
    }
}
