using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.Folders;

/// <summary>
/// Removes paths from a folder and from its past. An older version counts if it has one of the paths, or has the same content at a path
/// from which it was moved. For one request.
/// </summary>
internal sealed class PathPurger(ServiceClients peer, FolderChanger changer, PurgeFolderPathsRequest request)
{
    private const int MaxPaths = 100;

    private readonly FolderCalls _calls = new(peer);
    private readonly FolderBlocks _blocks = new(peer);
    private readonly Dictionary<(Cid Root, string Path), FolderEntry?> _entries = [];
    private readonly List<string> _warnings = [];

    public async Task<PurgeFolderPathsResponse> PurgeAsync(CancellationToken cancellationToken)
    {
        ApiLimits.ThrowIfTooMany(request.Paths.Count, "paths", MaxPaths);
        var given = request.Paths.Select(static path => string.Join('/', FolderInput.ParsePath(path, "paths")));
        var paths = FolderPaths.Shorten(given, int.MaxValue);
        if (paths.Count == 0)
            throw ApiStatus.InvalidArgument("paths", "give at least one path");
        var begin = new V1.BeginChangeRequest { Folder = request.Folder, ExpectedVersion = request.ExpectedVersion, OnlyReads = true };
        var start = await _calls.BeginAsync(begin, cancellationToken);
        if (!start.ByName)
            throw ApiStatus.InvalidArgument("folder", "give the name of the folder");

        var (found, head) = (await SearchAsync(paths, cancellationToken), start.Head);
        if (paths.Find(path => !found.Paths.Contains(path)) is { } unknown)
            throw FolderInput.CreateMissingError([unknown]);
        var steps = new List<FolderStep>();
        foreach (var path in paths)
        {
            if (await FindAsync(start.Cid.ToCid(), path, cancellationToken) is not null)
                steps.Add(new() { Remove = new() { Path = path, Recursive = request.Recursive } });
        }

        if (!request.DryRun && steps.Count > 0)
        {
            var change = new ChangeFolderRequest { Folder = request.Folder, Steps = { steps }, Format = request.Format };
            change.ExpectedVersion = request.ExpectedVersion;
            head = (await changer.ChangeAsync(change, cancellationToken)).Version;

            // Other changes may have made further versions with the paths until then.
            found = await SearchAsync(paths, cancellationToken);
        }

        var purge = new V1.PurgeVersionsRequest { Name = request.Folder, Paths = { found.Paths.Union(paths) }, DryRun = request.DryRun };
        purge.Roots.Add(found.Roots.Select(static root => root.ToByteString()));
        var purged = await _calls.PurgeAsync(purge, cancellationToken);
        return new()
        {
            Version = head,
            Purged = { purged.Versions },
            OtherPins = { found.OtherPins.Where(found.Roots.Contains).Select(static pin => $"{pin}") },
            Warnings = { _warnings.Distinct().Concat(purged.Warnings) },
        };
    }

    private async Task<Findings> SearchAsync(List<string> paths, CancellationToken cancellationToken)
    {
        var (versions, found) = (new List<FolderVersion>(), new Findings());
        var listing = new ListFolderVersionsRequest { Folder = request.Folder, PageSize = ApiLimits.MaxBatchSize };
        do
        {
            var page = await _calls.ListAsync(listing, cancellationToken);
            versions.AddRange(page.Versions);
            found.OtherPins.AddRange(page.OtherPins.Select(static pin => Cid.Parse(pin)));
            listing.PageToken = page.NextPageToken;
        }
        while (listing.PageToken.Length > 0);
        if (found.OtherPins.Count == ApiLimits.MaxBatchSize)
            _warnings.Add($"only the newest {ApiLimits.MaxBatchSize} pins outside the history were searched");

        // Only the records tell of a path that no pinned version has any more.
        var recorded = versions.SelectMany(static version => version.Paths);
        found.Paths.UnionWith(paths.Where(path => recorded.Any(changed => FolderPaths.Covers(path, changed))));
        List<Cid> roots = [.. versions.Where(static each => each.Pinned).Select(static each => Cid.Parse(each.Cid)).Union(found.OtherPins)];
        HashSet<Cid> contents = [];
        foreach (var (root, path) in roots.SelectMany(_ => paths, static (root, path) => (root, path)))
        {
            if (await FindAsync(root, path, cancellationToken) is not { } entry)
                continue;
            if (!request.Recursive && contents.Add(entry.Cid) && await IsDirectoryAsync(root, path, cancellationToken))
                throw FolderInput.CreateDirectoryError([path]);
            contents.Add(entry.Cid);
            found.Add(root, path);
        }

        await FollowMovesAsync(versions, roots, contents, found, cancellationToken);
        return found;
    }

    /// <summary>A version that has moved or copied a path has changed its other place too, and so names it.</summary>
    private async Task FollowMovesAsync(
        List<FolderVersion> versions, List<Cid> roots, HashSet<Cid> contents, Findings found, CancellationToken cancellationToken)
    {
        var tried = new HashSet<string>(found.Paths, StringComparer.Ordinal);
        for (var open = new Queue<string>(tried); open.TryDequeue(out var known);)
        {
            var candidates = from version in versions
                             from changed in version.Paths
                             where changed.Length > 0 && FolderPaths.Covers(changed, known)
                             from other in version.Paths
                             select other + known[changed.Length..];
            foreach (var path in candidates.Where(tried.Add).ToList())
            {
                // A file that the newest version has under another name stays, as it does after any removal.
                if (await FindAsync(roots[0], path, cancellationToken) is { } kept && contents.Contains(kept.Cid))
                {
                    _warnings.Add($"the newest version has the same content as \"{path}\", which stays");
                    continue;
                }

                foreach (var root in roots)
                {
                    var entry = await FindAsync(root, path, cancellationToken);
                    if (entry is not null && contents.Contains(entry.Value.Cid) && found.Add(root, path))
                        open.Enqueue(path);
                }
            }
        }
    }

    private async Task<bool> IsDirectoryAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        try
        {
            var entry = await _blocks.Reader.FindAsync(_blocks.Open(root.ToByteString()), path.Split('/'), cancellationToken);
            return await _blocks.Reader.IsDirectoryAsync(entry, cancellationToken);
        }
        catch (MissingBlockException)
        {
            // The removal from the newest version decides whether an unreadable entry may go.
            return false;
        }
    }

    private async Task<FolderEntry?> FindAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        if (_entries.TryGetValue((root, path), out var known))
            return known;
        try
        {
            _blocks.ForgetLinks();
            return _entries[(root, path)] =
                await _blocks.Reader.FindAsync(_blocks.Open(root.ToByteString()), path.Split('/'), cancellationToken);
        }
        catch (Exception error) when (error is MissingBlockException or InvalidDataException or IpldDecodeException
            or RpcException { StatusCode: StatusCode.NotFound })
        {
            _warnings.Add($"{root} could not be searched, and stays as it is: {(error as RpcException)?.Status.Detail ?? error.Message}");
            return _entries[(root, path)] = null;
        }
    }

    private sealed class Findings
    {
        public HashSet<Cid> Roots { get; } = [];

        public HashSet<string> Paths { get; } = new(StringComparer.Ordinal);

        public List<Cid> OtherPins { get; } = [];

        /// <summary>Returns whether the path is new.</summary>
        public bool Add(Cid root, string path)
        {
            Roots.Add(root);
            return Paths.Add(path);
        }
    }
}
