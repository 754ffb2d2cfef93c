using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>The actions that end versions, or protect them from that: limits, marks, <c>folder forget</c> and purges.</summary>
internal sealed partial class VersionCommitter
{
    /// <summary>Ends some versions beyond the limits of a folder, which no caller has asked for. Returns whether it has.</summary>
    public async Task<bool> DropSurplusAsync(FolderKey folder, IRemovalPermit permit, CancellationToken cancellationToken)
    {
        var facts = await judge.ReadFactsAsync(GetCurrentLimits(folder), permit.Time.ToDateTimeOffset(), cancellationToken);
        return await LockAsync(
            folder,
            async snapshot =>
            {
                var write = new FolderWrite(snapshot, folder);
                var beyond = LimitRule.ListBeyond(snapshot, snapshot.GetLimits(folder), facts.Now);
                return DropSurplus(snapshot, write, beyond, facts) > 0 && await permit.TryCommitAsync(write.Plan(), CancellationToken.None);
            },
            cancellationToken);
    }

    private static int DropSurplus(StateSnapshot snapshot, FolderWrite write, List<FolderVersion> beyond, LimitFacts facts)
    {
        var surplus = LimitRule.SelectEnding(snapshot, beyond, facts.Safest).TakeLast(PageSize).ToList();
        surplus.ForEach(write.Drop);
        return surplus.Count;
    }

    /// <summary>Marks the heads that a merge or a rollback leaves behind, because only they have what it has not taken over.</summary>
    private static void KeepFormerHeads(Step step, IEnumerable<FolderVersion> heads)
    {
        foreach (var head in heads.Where(head => !head.IsKept && FolderNames.FindClaim(step.Snapshot, head) is not null))
        {
            step.Write.Put(head with { IsKept = true });
            if (step.Snapshot.GetLimits(step.Folder).IsSet)
            {
                step.Write.Warnings.Add($"the former head, version {head.Number}, is marked as kept, so no limit unpins it. "
                    + $"When you no longer need it, run 'folder forget {step.Folder.Name}@{head.Id}'");
            }
        }
    }

    private static V1.FolderAnswer Forget(Step step, Api.ForgetFolderVersionRequest request)
    {
        var history = FolderNames.GetHistory(step.Snapshot, step.Folder);
        var version = FolderNames.GetVersion(history, request.Version);
        if (history.Heads.Contains(version))
        {
            var text = $"version {version.Number} is a head of \"{step.Folder.Name}\", so the name needs it. "
                + "Make another version the newest with 'folder rollback' first";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, text)
                .WithCause(ErrorCause.NeededByFolder, ("folder", step.Folder.Name));
        }

        var staysPinned = FolderNames.FindClaim(step.Snapshot, version) is not null && !step.Write.WouldRelease(version);
        step.Write.Drop(version);
        return new() { Result = new() { Version = (version with { IsDropped = true }).ToMessage(staysPinned) } };
    }

    /// <summary>A version that has ended and whose pin was restored becomes a part of the folder again.</summary>
    private static V1.FolderAnswer Mark(Step step, Api.KeepFolderVersionRequest request)
    {
        var history = FolderNames.GetHistory(step.Snapshot, step.Folder);
        var version = FolderNames.GetVersion(history, request.Version);
        var isPinned = FolderNames.FindClaim(step.Snapshot, version) is not null;
        if (!isPinned && !request.Clear)
            throw FolderNames.CreateUnpinnedError(version);
        var marked = version with { IsKept = !request.Clear, IsDropped = version.IsDropped && !isPinned };
        step.Write.Put(marked);
        return new() { Result = new() { Version = marked.ToMessage(isPinned) } };
    }

    /// <summary>Ends the versions with some roots, and erases paths. A head is spared, because it may have a path again.</summary>
    private static V1.FolderAnswer Purge(Step step, V1.PurgeVersionsRequest request)
    {
        var history = FolderNames.GetHistory(step.Snapshot, step.Folder);
        if (history.Heads.Count > 1)
            throw FolderErrors.Diverged(history);
        var roots = request.Roots.Select(static root => root.ToCid()).Where(root => root != history.Heads[0].Cid).ToHashSet();
        var erased = history.Versions.Select(version => HistoryRule.Erase(version, request.Paths, hasHadThem: roots.Contains(version.Cid)))
            .OfType<FolderVersion>();
        var ended = history.Versions.Where(version => !version.IsDropped && roots.Contains(version.Cid));
        var erasing = erased.Take(PageSize).ToList();
        var ending = ended.Take(PageSize).ToList();
        erasing.ForEach(step.Write.Put);
        ending.ForEach(version => step.Write.Put(step.Write.GetCurrent(version) with { IsDropped = true }));
        if (erasing.Count == PageSize || ending.Count == PageSize)
            return new() { Again = true };
        foreach (var root in roots)
            step.Write.Release(root);
        return new();
    }

    private static V1.FolderAnswer ErasePurged(Step step, Cid root)
    {
        var history = step.Snapshot.Find(root) is null ? step.Snapshot.Folders.Find(step.Folder) : null;
        var erased = history is null ? [] : HistoryRule.EraseContent(history, root).Take(PageSize).ToList();
        erased.ForEach(step.Write.Put);
        return new() { Again = erased.Count == PageSize };
    }

    /// <summary>The other peers are asked before the lock is taken, so that a slow one holds up no change.</summary>
    private async ValueTask<LimitFacts> ReadLimitFactsAsync(FolderKey folder, V1.FolderCall call, CancellationToken cancellationToken) =>
        (call.Limits ?? call.CalendarLimits) is { } request
            ? await judge.ReadFactsAsync(GetCurrentLimits(folder).With(request), cancellationToken)
            : default;

    private FolderLimits GetCurrentLimits(FolderKey folder) =>
        consensus.State.Folders.Current.Limits.GetValueOrDefault(folder, new(folder));

    private V1.FolderAnswer SetLimits(Step step, Api.UpdateFolderRequest request, LimitFacts facts)
    {
        var history = FolderNames.GetHistory(step.Snapshot, step.Folder);
        if (VersionPins.FindUnrecorded(step.Snapshot, history) is { } first)
            step.Write.Put(first);
        var limits = step.Snapshot.GetLimits(step.Folder).With(request);
        step.Limits = limits.IsSet ? StateOperation.Put(limits.ToPin(GoTime.Now(timeProvider))) : StateOperation.Remove(limits.RecordCid);
        var beyond = LimitRule.ListBeyond(step.Snapshot, limits, facts.Now);
        var dropped = DropSurplus(step.Snapshot, step.Write, beyond, facts);
        return new() { DroppedCount = dropped, SparedCount = beyond.Count - dropped, Again = dropped == PageSize };
    }
}
