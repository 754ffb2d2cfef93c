using Cluster.Consensus.Pinning;
using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>Unpins and purges the versions in which the gateway has found a path. Thread-safe.</summary>
internal sealed class VersionPurger(PinStore state, FolderCoordinator coordinator, PinPurger purger)
{
    private const int MaxListed = 10_000;
    private const int MaxWarnings = 20;
    private const int RootsPerCall = 128;
    private const int ConcurrentPurges = 8;

    public async Task<V1.PurgedVersions> PurgeAsync(PinScope scope, V1.PurgeVersionsRequest request, CancellationToken cancellationToken)
    {
        var folder = new FolderKey(scope.Owner ?? "", request.Name);
        var roots = request.Roots.Select(static root => root.ToCid()).ToHashSet();
        var result = new V1.PurgedVersions();
        using (var snapshot = state.CreateSnapshotBetweenCommits())
        {
            // An unpinned version cannot be read, so it may have the path for as long as its blocks are kept.
            var versions = FolderNames.GetHistory(snapshot, folder).Versions.Where(version => roots.Contains(version.Cid)
                || (scope.Owner is null && snapshot.Find(version.Cid) is null && state.History.Find(version.Cid) is not null)).ToList();
            result.Versions.Add(versions.Take(MaxListed).Select(version => (version with { Message = "" }).ToMessage(snapshot)));
            roots.UnionWith(versions.Select(static version => version.Cid));
        }

        if (request.DryRun)
            return result;
        List<string> warnings = [];
        foreach (var page in request.Roots.Chunk(RootsPerCall).DefaultIfEmpty([]))
        {
            var call = new V1.FolderCall { Purge = new() { Roots = { page }, Paths = { request.Paths } } };
            V1.FolderAnswer answer;
            do
                answer = await coordinator.CallAsync(folder, scope.Author, call, cancellationToken);
            while (answer.Again);
            warnings.AddRange(answer.Result.Warnings);
        }

        if (scope.Owner is not null)
            warnings.Insert(0, "the unpinned versions stay stored until their grace ends, because only an administrator can purge them");
        foreach (var batch in scope.Owner is null ? roots.Chunk(ConcurrentPurges) : [])
            Array.ForEach(await Task.WhenAll(batch.Select(root => PurgeAsync(root, cancellationToken))), warnings.AddRange);
        result.Warnings.Add(warnings.Distinct().Take(MaxWarnings));
        return result;
    }

    /// <summary>Returns the reasons why the content may still be stored.</summary>
    private async Task<IEnumerable<string>> PurgeAsync(Cid root, CancellationToken cancellationToken)
    {
        if (state.Contains(root))
            return [$"{root} is still in the pinset, so it was not purged"];
        var failed = (await purger.PurgeAsync(root, cancellationToken)).Items.Where(static item => item.Result.Error.Length > 0);
        return failed.Select(item => $"{item.Peer.ToPeerId()} may still have {root}: {item.Result.Error}. Repeat 'pin purge {root}'");
    }
}
