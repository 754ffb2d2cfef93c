using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// A name without a history means its newest pin, so the date of a pin decides what the name reads. A write that gives a pin the name must
/// therefore make it the newest, and a write that only borrows the pin must not. It only reads the snapshot.
/// </summary>
internal static class NameOrderRule
{
    /// <summary>Scripts give one label to millions of pins. No client reads by such a name, and a write must not scan them.</summary>
    private const int MaxNamesakes = 64;

    /// <summary>Returns whether a name means another pin of an owner than this one, or may do so.</summary>
    public static bool IsBehind(StateSnapshot snapshot, string owner, string name, Pin pin) =>
        name.Length > 0 && FolderNames.ListPins(snapshot, new FolderKey(owner, name)).Take(MaxNamesakes)
            .Any(other => other.Cid != pin.Cid
                && FolderNames.GetOrderTime(snapshot, owner, other) >= FolderNames.GetOrderTime(snapshot, owner, pin));

    /// <summary>Returns the administrator's claim after a write that has not asked for its name, with a date that takes no name.</summary>
    public static Pin KeepPlace(StateSnapshot snapshot, Pin claim) =>
        FolderNames.FindClaim(snapshot, "", claim.Cid) is { } own && IsBehind(snapshot, "", claim.Options.Name, own)
            ? claim with { Timestamp = own.Timestamp, FirstTimestamp = own.FirstTimestamp }
            : claim;
}
