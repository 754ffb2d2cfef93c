using Cluster.Model;
using Cluster.Model.PinningService;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The rule that a user with the role <c>pin</c> can only strengthen the pin of a content. No I/O.</summary>
/// <remarks>Raft members apply <see cref="Merge"/> each on its own: a change of its result needs a new kind of operation.</remarks>
public static class StrengtheningRule
{
    private const int MaxOrigins = 10;

    /// <summary>Returns the least factors that satisfy both.</summary>
    public static ReplicationFactors Max(ReplicationFactors a, ReplicationFactors b) =>
        a.IsAllPeers || b.IsAllPeers ? ReplicationFactors.AllPeers : new(Math.Max(a.Minimum, b.Minimum), Math.Max(a.Maximum, b.Maximum));

    /// <summary>Returns the present pin with what it lacks of a wanted one.</summary>
    public static Pin Merge(Pin? present, Pin wanted)
    {
        if (present is not { Type: PinType.Data })
            return present ?? wanted;
        var pin = PostponeExpiry(present);
        var factors = Max(pin.Options.Replication, wanted.Options.Replication);
        var holders = pin.Allocations ?? [];
        var candidates = wanted.Allocations ?? [];
        var origins = pin.Options.Origins ?? [];
        var missing = candidates.Count - wanted.LeavingPeers.Count - (holders.Count - pin.LeavingPeers.Count);
        var takesUpdate = RequestedContent.IsOwned(pin) && !pin.Options.PinUpdate.IsDefined;
        return pin with
        {
            MaxDepth = PinDepth.Recursive,
            Allocations = factors.IsAllPeers ? [] : [.. holders, .. candidates.Except(holders).Take(missing)],
            LeavingPeers = factors.IsAllPeers ? [] : pin.LeavingPeers,
            Options = pin.Options with
            {
                Mode = PinMode.Recursive,
                Replication = factors,
                Origins = [.. origins, .. (wanted.Options.Origins ?? []).Except(origins).Take(MaxOrigins - origins.Count)],
                PinUpdate = takesUpdate ? wanted.Options.PinUpdate : pin.Options.PinUpdate,
            },
        };
    }

    /// <summary>Returns whether a result of <see cref="Merge"/> may replace a pin that its writer may not have seen.</summary>
    public static bool MayReplace(Pin merged, Pin other)
    {
        var hasCopies = Max(merged.Options.Replication, other.Options.Replication) == merged.Options.Replication;
        if (RequestedContent.IsOwned(other))
            return hasCopies || !RequestedContent.IsOwned(merged);

        // The metadata includes the mark, and with it the lifetime.
        return hasCopies && merged.Type == other.Type && merged.Options.Name == other.Options.Name
            && Equals(merged.Options.Metadata ?? Metadata.Empty, PostponeExpiry(other).Options.Metadata ?? Metadata.Empty);
    }

    private static Pin PostponeExpiry(Pin pin) => pin.Options.HasExpiry ? RequestedContent.Mark(pin) : pin;
}
