using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Computes what the limits of a folder will unpin once it has its next version. That counts for the new version already, or a folder that
/// fits its quota could never be changed. It only reads the snapshot.
/// </summary>
internal static class LimitCredit
{
    /// <summary>Returns the pins and bytes that a write of a user will free.</summary>
    /// <param name="snapshot">The pinset.</param>
    /// <param name="owner">The user.</param>
    /// <param name="request">The request that is written; null for an upload that has not begun.</param>
    /// <param name="now">The time.</param>
    public static OwnerUsage Find(StateSnapshot snapshot, string owner, PinningRequest? request, DateTimeOffset now)
    {
        // The pieces and files on their way to a folder do not name it. They get the largest credit, which bounds the overdraft.
        var isOnItsWay = request is null || request.GetUpload() is not null || request.Name == FolderUploads.PinName;
        var credits = snapshot.Folders.Limits.Values.Where(limits => limits.Folder.Owner == owner)
            .Where(limits => isOnItsWay || (request is { IsHidden: false, Size: > 0 } && request.Name == limits.Folder.Name))
            .Select(limits => Find(snapshot, limits, request, now)).Append(default).ToList();
        return new(credits.Max(static credit => credit.Pins), credits.Max(static credit => credit.Bytes));
    }

    private static OwnerUsage Find(StateSnapshot snapshot, FolderLimits limits, PinningRequest? request, DateTimeOffset now)
    {
        if (snapshot.Folders.Find(limits.Folder) is not { Heads: [var head] } history)
            return default;
        var owner = limits.Folder.Owner;
        var live = LimitRule.ListLive(snapshot, history).ToList();
        var next = (head with { Id = FolderRecordCodec.CreateId(head.Id, "next"), Created = now }).After([head]);
        var beyond = LimitRule.ListBeyond(snapshot.Folders.With(next).Find(limits.Folder)!, [next, .. live], limits, now);
        var ending = LimitRule.SelectEnding(beyond, safest: next).Select(static version => version.RecordCid).ToHashSet();
        var roots = live.Select(static version => version.Cid).ToHashSet();
        var freed = roots.Where(IsFreed).ToHashSet();

        // The versions that stay take over the charge for the blocks that they have shared with the ended ones.
        var inherited = roots.Except(freed).Select(GetCharge).Sum(charge => GetRise(charge.WholeBytes, charge.Lineage))
            + (request is null ? 0 : GetRise(Math.Max(request.Size, request.RetainedSize), request.Lineage));
        return new(freed.Count, Math.Max(0, freed.Sum(cid => GetCharge(cid).Bytes) - inherited));

        bool IsFreed(Cid cid) => cid != request?.Cid
            && snapshot.Folders.ListKeepers(owner, cid).All(version => ending.Contains(version.RecordCid)) && GetCharge(cid).Requests == 1
            && !EndingRule.HasOwnLabel(snapshot, owner, FolderNames.FindClaim(snapshot, owner, cid)!);

        ContentCharge GetCharge(Cid cid) => snapshot.Owned.GetCharge(owner, cid);

        long GetRise(long wholeBytes, Lineage? lineage) =>
            SharedCharge.GetCost(wholeBytes, lineage, cid => freed.Contains(cid) ? default : GetCharge(cid))
            - SharedCharge.GetCost(wholeBytes, lineage, GetCharge);
    }
}
