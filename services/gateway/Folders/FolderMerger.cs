using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Ipld;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.Folders;

/// <summary>
/// Joins the heads of a folder, two in each version. It compares the heads, and the records tell which of them has made each difference, so
/// the version from which they parted need not be pinned. For one request.
/// </summary>
internal sealed class FolderMerger(ServiceClients peer, MergeFolderRequest request, ILogger logger)
{
    private const int MaxDirectories = 1 << 20;

    private readonly FolderCalls _calls = new(peer);
    private readonly SortedSet<string> _conflicts = new(StringComparer.Ordinal);
    private int _directories;

    public async Task<MergeFolderResponse> MergeAsync(CancellationToken cancellationToken)
    {
        ApiLimits.CheckFolderMessage(request.Message);
        var begin = new V1.BeginChangeRequest { Folder = request.Folder, ExpectedVersion = request.Prefer, MergedHead = 1 };
        var first = await _calls.BeginAsync(new(begin) { OnlyReads = true }, cancellationToken);
        if (!first.ByName)
            throw ApiStatus.InvalidArgument("folder", "give the name of the folder, and the preferred head in the field prefer");
        var response = new MergeFolderResponse { HeadCount = first.HeadCount, Version = first.HeadCount == 1 ? first.Head : null };
        begin.ExpectedVersion = first.Head.Id;
        for (var merged = 1; merged < first.HeadCount; merged++)
        {
            if (request.DryRun)
            {
                await DraftAsync(await _calls.BeginAsync(new(begin) { OnlyReads = true, MergedHead = merged }, cancellationToken));
            }
            else if (await new VersionWriter(peer, logger).WriteAsync(begin, unpin: false, DraftAsync, cancellationToken) is { } written)
            {
                response.Version = written.Version;
                begin.ExpectedVersion = written.Version.Id;
            }
        }

        response.Conflicts.Add(_conflicts.Take(ApiLimits.MaxBatchSize));
        response.ConflictCount = _conflicts.Count;
        return response;

        async Task<FolderDraft?> DraftAsync(V1.FolderBase start)
        {
            if (start.Merged is not { } other)
                return null;
            var draft = await FolderDraft.OpenAsync(_calls, new(peer), start, request.Format, cancellationToken);
            draft.Messages.Add(request.Message);
            var sides = (new Side(other.BasePaths, other.BasePurgedDirectories), new Side(other.Paths, other.PurgedDirectories));
            draft.Sources.Add(draft.Blocks.Open(other.Cid));
            await ReplayAsync(draft, sides, [], start.Cid.ToCid(), other.Cid.ToCid(), cancellationToken);
            return draft;
        }
    }

    private async Task ReplayAsync(
        FolderDraft draft, (Side Own, Side Other) sides, string[] directory, Cid own, Cid other, CancellationToken token)
    {
        if (++_directories > MaxDirectories || directory.Length >= ImportPath.MaxDepth)
            throw new InvalidDataException("the heads differ in too many directories to be merged. Choose one with 'folder rollback'");
        var reader = draft.Blocks.Reader;
        foreach (var (name, ownEntry, otherEntry) in await reader.CompareAsync(own, other, token))
        {
            string[] names = [.. directory, name];
            var path = string.Join('/', names);
            var isOwn = sides.Own.Touches(path, isAbsent: ownEntry is null);
            var isOther = sides.Other.Touches(path, isAbsent: otherEntry is null);
            if (isOwn && !isOther)
                continue;
            if (isOwn == isOther && await reader.IsDirectoryAsync(ownEntry, token) && await reader.IsDirectoryAsync(otherEntry, token))
            {
                await ReplayAsync(draft, sides, names, ownEntry!.Value.Cid, otherEntry!.Value.Cid, token);
                continue;
            }

            // In a conflict, content outweighs its removal.
            if (isOwn == isOther)
                _conflicts.Add(path);
            if (isOwn != isOther || ownEntry is null)
                await draft.ReplaceAsync(names, otherEntry, token);
        }
    }

    /// <summary>The paths that one head has changed since it parted from the other.</summary>
    private sealed class Side(IEnumerable<string> paths, IReadOnlyList<string> purgedDirectories)
    {
        private readonly ChangedPaths _named = new(paths);
        private readonly HashSet<string> _purged = [.. purgedDirectories];
        private readonly HashSet<string> _abovePurged = [.. purgedDirectories.SelectMany(FolderPaths.ListWithParents)];

        /// <summary>A purge erases only the names of entries that it has removed, so it has changed none that the head still has.</summary>
        public bool Touches(string path, bool isAbsent) =>
            _named.Touches(path) || _abovePurged.Contains(path) || (isAbsent && _purged.Contains(FolderPaths.GetParent(path)));
    }
}
