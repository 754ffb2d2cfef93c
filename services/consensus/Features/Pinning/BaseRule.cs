using Cluster.Model;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Decides which content a caller may build an upload on. It only reads the snapshot.</summary>
internal static class BaseRule
{
    /// <summary>Returns the pin of a CID if the caller keeps it, also as a version of a site. Others' pins are never found.</summary>
    public static Pin? Find(StateSnapshot snapshot, PinScope scope, Cid cid) => Find(snapshot, scope.Owner, cid);

    /// <summary>Returns the pin that options name as their base; null if there is none, or if the owner does not keep it.</summary>
    public static Pin? FindNamed(StateSnapshot snapshot, string? owner, PinOptions options) => options switch
    {
        { Base.IsDefined: true } when FindEitherVersion(snapshot, owner, options.Base) is { } given => given,

        // If the given or the newest version is unpinned, another one still has the placement rule that the upload must inherit.
        { BaseName: { Length: > 0 } name } => FindByName(snapshot, owner, name)
            ?? Find(snapshot, owner, FolderNames.FindNewestPin(snapshot, new(owner ?? "", name))?.Cid ?? default),
        _ => null,
    };

    /// <summary>Returns the pin of either version of a CID.</summary>
    /// <exception cref="ClusterException">The caller does not keep it.</exception>
    public static Pin Get(StateSnapshot snapshot, PinScope scope, Cid cid) =>
        FindEitherVersion(snapshot, scope.Owner, cid) ?? throw ClusterException.NotPinned();

    /// <summary>Returns the pin that a name selects, with or without a version; null if there is none.</summary>
    public static Pin? FindByName(StateSnapshot snapshot, string? owner, string name) =>
        Find(snapshot, owner, FolderNames.FindBase(snapshot, owner, name));

    /// <summary>Returns whether the holders of a pin keep all of its blocks, as those of a direct or a sharded one do not.</summary>
    public static bool IsWhole(Pin? pin) => pin is { Type: PinType.Data, MaxDepth: PinDepth.Recursive };

    private static Pin? Find(StateSnapshot snapshot, string? owner, Cid cid) =>
        cid.IsDefined && (owner is null || snapshot.Owned.GetCharge(owner, cid).Requests > 0) ? snapshot.Find(cid) : null;

    private static Pin? FindEitherVersion(StateSnapshot snapshot, string? owner, Cid cid) =>
        Find(snapshot, owner, cid) ?? (cid.TryGetOtherVersion(out var other) ? Find(snapshot, owner, other) : null);
}
