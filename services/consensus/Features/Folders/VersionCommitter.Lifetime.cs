using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

// The actions that begin and remove a history.
internal sealed partial class VersionCommitter
{
    /// <summary>Removes the oldest versions first, so that the name keeps its meaning until the last page.</summary>
    private static V1.FolderAnswer Delete(Step step, Api.DeleteFolderRequest request)
    {
        var history = FolderNames.GetHistory(step.Snapshot, step.Folder);
        RepeatRule.ThrowIfOvertaken(history, request.ExpectedHeads);
        var page = history.Versions.Reverse().Take(PageSize).ToList();
        var later = history.Versions.SkipLast(page.Count).Select(static version => version.Cid).ToHashSet();
        foreach (var version in page)
        {
            step.Write.Remove(version);
            if (!later.Contains(version.Cid))
                step.Write.Release(version.Cid);
        }

        if (later.Count == 0 && step.Snapshot.Folders.Limits.GetValueOrDefault(step.Folder) is { } limits)
            step.Limits = StateOperation.Remove(limits.RecordCid);
        var pinned = page.Count(version => FolderNames.FindClaim(step.Snapshot, version) is not null);
        return new() { DroppedCount = pinned, Again = later.Count > 0 };
    }

    private V1.FolderAnswer RecordAdd(Step step, V1.NewVersion request, V1.AddEffect effect)
    {
        var (snapshot, folder, _, write) = step;
        var root = request.Root.ToCid();
        var history = snapshot.Folders.Find(folder);
        if (history?.FindById(request.Id) is not null || history?.Heads[0].Cid == root
            || FolderNames.FindClaim(snapshot, folder.Owner, root) is not { } added)
        {
            return new();
        }

        if (history is null && effect == V1.AddEffect.Unspecified)
            return new();

        // Without a history, the name has meant its newest pin until this one came.
        var earlier = history is not null ? null
            : FolderNames.ListPins(snapshot, folder).Where(pin => pin.Cid != root)
                .MaxBy(pin => FolderNames.GetOrderTime(snapshot, folder.Owner, pin));
        if (effect == V1.AddEffect.CreatesFolder && (earlier is not null || FolderNames.HasPinnedVersion(snapshot, history)))
        {
            write.Release(root);
            return new() { IsNameTaken = true };
        }

        var parent = history?.Heads[0] ?? FolderNames.CreateFirstVersion(folder, earlier ?? added, parents: []);

        // An upload that was compared with nothing may have sent again what the parent has.
        long? addedBytes = request.HasAddedBytes && (parent.Cid == root || !request.Base.IsEmpty) ? request.AddedBytes : null;
        if (history is null)
            write.Put(parent.Cid == root ? Describe(parent) : parent);
        if (parent.Cid != root)
            write.Put(Describe(Create(step, request.Id, root, FolderVersionKind.Add, [parent])));
        return new();

        FolderVersion Describe(FolderVersion version) =>
            version with { AddedBytes = addedBytes, Message = request.Message, PushSource = request.PushSource };
    }
}
