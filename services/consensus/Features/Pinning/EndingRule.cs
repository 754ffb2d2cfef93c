using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The rule that an ending never takes what another name or party needs, unless it is forced. It only reads the snapshot.
/// </summary>
/// <remarks>
/// A party has one pin of a CID. Its <i>names</i> are the label of that pin, and every version that has the CID and has not ended. The pin
/// ends with the last of them. An administrator's pin is also the record by which the requests of all other parties keep the content.
/// </remarks>
internal static class EndingRule
{
    private const int MaxRestoreMarks = 128;

    /// <summary>Returns whether the label of a pin is a name of its own, and not just that of a folder whose version has the pin.</summary>
    /// <remarks>A pin keeps the label of a version that has ended for as long as another folder needs it, but not for longer.</remarks>
    public static bool HasOwnLabel(StateSnapshot snapshot, string owner, Pin claim) =>
        snapshot.Folders.Find(new(owner, claim.Options.Name))?.Versions.Any(version => version.Cid == claim.Cid) != true;

    /// <summary>
    /// Returns whether a new version of a folder must be marked as kept, because it borrows a pin that nothing else would protect from the
    /// limits: one that was there before, has no version, and has the label of the folder or none.
    /// </summary>
    public static bool NeedsMark(StateSnapshot snapshot, FolderKey folder, Cid cid) =>
        !snapshot.Folders.ListKeepers(folder.Owner, cid).Any() && FolderNames.FindClaim(snapshot, folder.Owner, cid) is { } claim
        && (claim.Options.Name is "" || claim.Options.Name == folder.Name || !HasOwnLabel(snapshot, folder.Owner, claim));

    /// <summary>
    /// Lists a version of each folder that would lose one to the unpin of a CID, although the caller may mean another name of it. That is
    /// so if the CID has several names, or is a head and also an older version. The list is empty if the CID has only one meaning.
    /// </summary>
    public static List<FolderVersion> ListEndangered(StateSnapshot snapshot, string owner, Cid cid)
    {
        var versions = ListNeeding(snapshot, owner, cid);
        return versions.Count > 0 && DescribeOtherName(snapshot, versions) is not null
            ? [.. versions.DistinctBy(static version => version.Folder)]
            : [];
    }

    /// <summary>Returns whether a folder has versions with a CID, and they had lost their pin before the present one.</summary>
    public static bool HasLostPin(StateSnapshot snapshot, FolderKey folder, Cid cid) =>
        snapshot.Folders.ListKeepers(folder.Owner, cid).Any(version => version.Folder == folder)
        && !ListNeeding(snapshot, folder.Owner, cid).Exists(version => version.Folder == folder);

    /// <summary>Refuses an unpin that is not forced, if it would take a version from a folder that the caller may not mean.</summary>
    /// <exception cref="ClusterException">It would.</exception>
    public static void ThrowIfEndangering(StateSnapshot snapshot, string owner, Cid cid)
    {
        if (ListNeeding(snapshot, owner, cid) is not [var version, ..] versions || DescribeOtherName(snapshot, versions) is not { } other)
            return;
        var place = IsHead(snapshot, version) ? "the newest version" : $"version {version.Number}";
        var text = $"{cid} is {other}, but also {place} of the folder \"{version.Folder.Name}\", "
            + "so nothing was unpinned. End a single version with 'folder forget NAME@VERSION'. To unpin it under all its names, use "
            + "'pin rm --force', or force=true in the API";
        throw new ClusterException(ClusterErrorKind.FailedPrecondition, text)
            .WithCause(ErrorCause.NeededByFolder, ("folder", version.Folder.Name));
    }

    /// <summary>Returns whether the administrators have a claim on a content that requests keep too, so that only the claim ends.</summary>
    public static bool IsShared(StateSnapshot snapshot, Pin shown) =>
        shown.Type == PinType.Data && snapshot.Requests.CountFor(shown.Cid.Bytes) > 0 && ClaimRule.GetOwn(shown) is not null;

    /// <summary>Plans the end of the administrators' claim on a content that requests keep too. An unpin would override those.</summary>
    public static StateOperation[] PlanWithdrawal(StateSnapshot snapshot, Pin shown)
    {
        var requested = ClaimRule.MarkAsRequested(ClaimRule.GetOwn(shown)!);
        var relabeled = LabelRule.Relabel(requested, snapshot.Requests.ListAll(shown.Cid)) ?? requested;
        return [StateOperation.Put(relabeled), StateOperation.Review(shown.Cid)];
    }

    /// <summary>
    /// Plans the marks by which the versions of a CID need the administrators' pin again that some operations restore. Unlike a restored
    /// request, that pin is kept only since its restore, so they would count as older than it.
    /// </summary>
    public static IEnumerable<StateOperation> PlanRestoreMarks(FolderCatalog folders, Cid cid, IEnumerable<StateOperation> restore) =>
        from operation in restore
        where operation is { Kind: StateOperationKind.Pin, Pin.Type: PinType.Data } && operation.Cid == cid
        let since = operation.Pin!.KeptSince.UnixSeconds
        from version in folders.ListKeepers("", cid).OrderByDescending(static each => each.Created).Take(MaxRestoreMarks)
        where version.RestoredSeconds < since
        select StateOperation.Put((version with { RestoredSeconds = since }).ToPin());

    private static bool IsHead(StateSnapshot snapshot, FolderVersion version) =>
        snapshot.Folders.Histories[version.Folder].Heads.Contains(version);

    /// <summary>
    /// Lists the versions that need a pin, the heads first. An unpin or an expiry leaves the records as they are, so a version that is
    /// older than the pin has lost its own. It has no part in the later pin, unless that was restored or has the name of its folder.
    /// </summary>
    private static List<FolderVersion> ListNeeding(StateSnapshot snapshot, string owner, Cid cid)
    {
        if (FolderNames.FindClaim(snapshot, owner, cid) is not { } claim)
            return [];
        var since = owner.Length == 0 ? claim.KeptSince.UnixSeconds : snapshot.Owned.FindNewest(owner, cid)!.KeptSince / 1_000_000;
        return
        [
            .. snapshot.Folders.ListKeepers(owner, cid)
                .Where(version => Math.Max(version.Created.ToUnixTimeSeconds(), version.RestoredSeconds) >= since
                    || version.Folder.Name == claim.Options.Name)
                .OrderByDescending(version => IsHead(snapshot, version)).ThenByDescending(static version => version.Number),
        ];
    }

    /// <summary>Returns what else a CID is besides the first of the versions that need it; null if nothing.</summary>
    private static string? DescribeOtherName(StateSnapshot snapshot, List<FolderVersion> versions)
    {
        var first = versions[0];
        var label = FolderNames.FindClaim(snapshot, first)!.Options.Name;
        var other = versions.Skip(1).LastOrDefault(each => each.Folder != first.Folder || IsHead(snapshot, first));
        return other is not null ? $"version {other.Number} of \"{other.Folder.Name}\""
            : label == first.Folder.Name ? null
            : label.Length > 0 ? $"the pin \"{label}\""
            : "a pin without a name";
    }
}
