using Cluster.Consensus.Pinning;
using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>Unpins and purges the versions in which the gateway has found a path. Thread-safe.</summary>
internal sealed class VersionPurger(PinStore state, FolderRecorder coordinator, PinPurger purger)
{
    private const int MaxListed = 10_000;
    private const int MaxWarnings = 20;
    private const int RootsPerCall = 128;
    private const int ConcurrentPurges = 8;

    /// <summary>Returns whether a caller may end graces, which only an administrator may.</summary>
    public static bool MayPurge(PinScope scope) => scope.Owner is null || scope.IsDelegated;

    public async Task<V1.PurgedVersions> PurgeAsync(PinScope scope, V1.PurgeVersionsRequest request, CancellationToken cancellationToken)
    {
        var folder = new FolderKey(scope.Owner ?? "", request.Name);
        var roots = request.Roots.Select(static root => root.ToCid()).ToHashSet();
        var result = new V1.PurgedVersions();
        var mayPurge = MayPurge(scope);
        using (var snapshot = state.CreateSnapshotBetweenCommits())
        {
            // An unpinned version cannot be read, so it may have the path for as long as its blocks are kept.
            var all = FolderNames.GetHistory(snapshot, folder).Versions;
            var versions = all.Where(version => roots.Contains(version.Cid)
                || (mayPurge && snapshot.Find(version.Cid) is null && state.History.Find(version.Cid) is not null)).ToList();
            result.Versions.Add(versions.Take(MaxListed).Select(version => (version with { Message = "" }).ToMessage(snapshot)));
            roots.UnionWith(versions.Select(static version => version.Cid));
            var removed = mayPurge ? ListRemovedPins(folder, [.. all.Select(static version => version.Cid)], cancellationToken) : [];
            result.RemovedPins.Add(removed.Where(roots.Add).ToList().Take(MaxListed).Select(static cid => $"{cid}"));
        }

        if (request.DryRun)
            return result;
        List<string> warnings = [];
        foreach (var page in request.Roots.Chunk(RootsPerCall).DefaultIfEmpty([]))
        {
            var call = new V1.FolderCall { Purge = new() { Roots = { page }, Paths = { request.Paths } } };
            V1.FolderAnswer answer;
            do
                answer = await coordinator.CallAsync(folder, scope, call, cancellationToken);
            while (answer.Again);
            warnings.AddRange(answer.Result.Warnings);
        }

        using (var snapshot = state.CreateSnapshot())
        {
            // A user must not learn what other parties keep.
            var kept = roots
                .Where(root => (mayPurge ? snapshot.Find(root) : FolderNames.FindClaim(snapshot, folder.Owner, root)) is not null);
            result.StillPinned.Add(kept.Take(MaxListed).Select(static cid => $"{cid}"));
        }

        if (mayPurge)
            warnings.AddRange(await PurgeRootsAsync(roots, cancellationToken));
        else
            warnings.Insert(0, "the unpinned versions stay stored until their grace ends, because only an administrator can purge them");
        warnings = [.. warnings.Distinct()];
        result.Warnings.Add(warnings.Take(MaxWarnings));
        if (warnings.Count > MaxWarnings)
            result.Warnings.Add($"{warnings.Count - MaxWarnings} more notes are left out, so 'pin purge' is needed for every listed CID");
        return result;
    }

    /// <summary>Purges unpinned roots, and returns the reasons why their content may still be stored.</summary>
    public async Task<List<string>> PurgeRootsAsync(IEnumerable<Cid> roots, CancellationToken cancellationToken)
    {
        List<string> warnings = [];
        foreach (var batch in roots.Chunk(ConcurrentPurges))
            Array.ForEach(await Task.WhenAll(batch.Select(root => PurgeAsync(root, cancellationToken))), warnings.AddRange);
        return warnings;
    }

    /// <summary>Erases the paths and messages that describe a purged root, in the folders of all owners.</summary>
    public async Task EraseAsync(Cid root, CancellationToken cancellationToken)
    {
        foreach (var history in state.Folders.Current.Histories.Values.Where(each => HistoryRule.EraseContent(each, root).Any()))
        {
            var call = new V1.FolderCall { PurgedRoot = root.ToByteString() };
            while ((await coordinator.CallAsync(history.Key, scope: null, call, cancellationToken)).Again)
                cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Lists the owner's removed pins that are no versions, but whose grace may keep files of the folder: the uploads that its changes have
    /// linked, and the pins with its name, such as those of failed changes.
    /// </summary>
    private IEnumerable<Cid> ListRemovedPins(FolderKey folder, HashSet<Cid> versions, CancellationToken cancellationToken)
    {
        foreach (var (pin, _) in state.History.List(TimeSpan.MaxValue).SelectMany(static page => page))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (pin.Type != PinType.Data || versions.Contains(pin.Cid))
                continue;
            var isBuiltOnVersion = pin.Ancestry is { } ancestry && versions.Contains(ancestry.Parent);
            var isUpload = isBuiltOnVersion && pin.Options.Name == FolderUploads.PinName;

            // An administrator who puts a large file into a user's folder uploads it as a pin of the administrators.
            if (((isUpload || pin.Options.Name == folder.Name) && IsOwn(pin)) || (isUpload && ClaimRule.GetOwn(pin) is not null))
                yield return pin.Cid;
        }

        bool IsOwn(Pin pin) => folder.Owner.Length == 0
            ? ClaimRule.GetOwn(pin) is not null
            : state.History.Requests.Find(pin.Cid, TimeSpan.MaxValue).Any(each => each.Request.Owner == folder.Owner);
    }

    /// <summary>Returns the reasons why the content may still be stored.</summary>
    private async Task<IEnumerable<string>> PurgeAsync(Cid root, CancellationToken cancellationToken)
    {
        if (state.Contains(root))
            return [$"{root} is still in the pinset, so it was not purged"];
        var failed = (await purger.PurgeAsync(root, cancellationToken)).Items.Where(static item => item.Result.Error.Length > 0);
        return from item in failed
               let reason = item.Result.Error.ReplaceLineEndings("")
               select $"{item.Peer.ToPeerId()} may still have {root}: {reason}. Repeat 'pin purge {root}'";
    }
}
