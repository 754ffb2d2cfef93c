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

    /// <summary>The entries that one search may look at to find renamed files. Each can cost a read.</summary>
    private const int MaxComparedEntries = 20_000;

    /// <summary>The size of an empty file or directory in dag-pb, which tells nothing about where an entry has come from.</summary>
    private const ulong MaxEmptySize = 6;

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

        var found = await SearchAsync(paths, cancellationToken);
        var head = start.Head;
        if (paths.Find(path => !found.Paths.Contains(path)) is { } unknown)
            throw FolderInput.CreateMissingError([unknown]);
        var steps = new List<FolderStep>();
        foreach (var path in paths)
        {
            if (await FindAsync(start.Cid.ToCid(), path, cancellationToken) is not null)
                steps.Add(new() { Remove = new() { Path = path, Recursive = request.Recursive } });
        }

        // The blocks of the files can be listed only while their versions are pinned.
        var discard = new V1.PurgeUploadsRequest { Entries = { found.Entries.Values }, DryRun = request.DryRun };
        var discarded = await _calls.PurgeAsync(discard, cancellationToken);
        _warnings.AddRange(discarded.Warnings);
        if (!request.DryRun && steps.Count > 0)
        {
            var change = new ChangeFolderRequest { Folder = request.Folder, Steps = { steps }, Format = request.Format };

            // The head is purged anyway, and with its unpin in the same commit the change fits into a full quota.
            change.ExpectedVersion = request.ExpectedVersion;
            change.Unpin = true;
            head = (await changer.ChangeAsync(change, cancellationToken)).Version;

            // Other changes may have made further versions with the paths until then.
            var earlier = found;
            found = await SearchAsync(paths, cancellationToken);
            found.Roots.UnionWith(earlier.Roots);
            found.Paths.UnionWith(earlier.Paths);
        }

        var purge = new V1.PurgeVersionsRequest { Name = request.Folder, Paths = { paths }, DryRun = request.DryRun };
        foreach (var former in found.Paths.Except(paths))
        {
            // A name that the newest version has for other content is no secret, and a merge must know who has changed it.
            if (await FindAsync(Cid.Parse(head.Cid), former, cancellationToken) is null)
                purge.Paths.Add(former);
        }

        purge.Roots.Add(found.Roots.Select(static root => root.ToByteString()));
        var purged = await _calls.PurgeAsync(purge, cancellationToken);
        return new()
        {
            Version = head,
            Purged = { purged.Versions },
            OtherPins = { found.OtherPins.Where(found.Roots.Contains).Select(static pin => $"{pin}") },
            RemovedPins = { purged.RemovedPins },
            StillPinned = { purged.StillPinned },
            Uploads = { discarded.Uploads },
            Warnings = { _warnings.Distinct().Concat(purged.Warnings) },
        };
    }

    private static bool IsUnreadable(Exception error) =>
        error is MissingBlockException or InvalidDataException or IpldDecodeException or RpcException { StatusCode: StatusCode.NotFound };

    private static string Describe(Exception error) => (error as RpcException)?.Status.Detail ?? error.Message;

    private async Task<Findings> SearchAsync(List<string> paths, CancellationToken cancellationToken)
    {
        var versions = new List<FolderVersion>();
        var found = new Findings();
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

        // A path that no pinned version has any more appears only in the records.
        var recorded = versions.SelectMany(static version => version.Paths);
        found.Paths.UnionWith(paths.Where(path => recorded.Any(changed => FolderPaths.Covers(path, changed))));
        List<Cid> roots = [.. versions.Where(static each => each.Pinned).Select(static each => Cid.Parse(each.Cid)).Union(found.OtherPins)];
        HashSet<Cid> contents = [];
        HashSet<Cid> traceable = [];
        foreach (var (root, path) in roots.SelectMany(_ => paths, static (root, path) => (root, path)))
        {
            if (await FindAsync(root, path, cancellationToken) is not { } entry)
                continue;
            if (!request.Recursive && contents.Add(entry.Cid) && await IsDirectoryAsync(root, path, cancellationToken))
                throw FolderInput.CreateDirectoryError([path]);
            contents.Add(entry.Cid);
            found.Entries.TryAdd(entry.Cid, new() { Root = root.ToByteString(), Cid = entry.Cid.ToByteString() });
            if (entry.Size > (entry.Cid.Codec == Multicodec.Raw ? 0 : MaxEmptySize))
                traceable.Add(entry.Cid);
            found.Add(root, path);
        }

        do
            await FollowMovesAsync(versions, roots, contents, found, cancellationToken);
        while (traceable.Count > 0 && await FollowRenamesAsync(versions, roots, traceable, found, cancellationToken));
        return found;
    }

    /// <summary>
    /// The record of an add or of a purged version names no paths. Where the content appears after such a record, the entries that have
    /// gone since the pinned version before it show whether it was renamed. Returns whether that has found another path.
    /// </summary>
    private async Task<bool> FollowRenamesAsync(
        List<FolderVersion> versions, List<Cid> roots, HashSet<Cid> contents, Findings found, CancellationToken cancellationToken)
    {
        var newer = default(Cid);
        var lacksPaths = false;
        var known = found.Paths.Count;
        foreach (var version in versions)
        {
            if (version.Pinned)
            {
                var root = Cid.Parse(version.Cid);
                if (lacksPaths && found.Roots.Contains(newer) && !found.Roots.Contains(root) && found.Compared.Add((root, newer)))
                {
                    foreach (var path in await ListGoneAsync(root, newer, contents, cancellationToken))
                        await AddOtherPathAsync(path, roots, contents, found, cancellationToken);
                }

                newer = root;
                lacksPaths = false;
            }

            lacksPaths |= version.Paths.Contains("");
        }

        return found.Paths.Count > known;
    }

    /// <summary>Lists the paths at which an older root has some contents, and a newer one does not.</summary>
    private async Task<List<string>> ListGoneAsync(Cid older, Cid newer, HashSet<Cid> contents, CancellationToken cancellationToken)
    {
        var gone = new List<string>();
        var reader = _blocks.Reader;
        var entries = 0;
        _blocks.ForgetLinks();
        var open = new Queue<(string Prefix, Cid Old, Cid New)>();
        open.Enqueue(("", _blocks.Open(older.ToByteString()), _blocks.Open(newer.ToByteString())));
        try
        {
            while (open.TryDequeue(out var directory))
            {
                foreach (var (name, before, after) in await reader.CompareAsync(directory.Old, directory.New, cancellationToken))
                {
                    if (before is not { } entry)
                        continue;
                    if (++entries > MaxComparedEntries)
                        throw new InvalidDataException($"more than {MaxComparedEntries} of its entries differ from the next version");
                    if (contents.Contains(entry.Cid))
                    {
                        gone.Add(directory.Prefix + name);
                    }
                    else if (await reader.IsDirectoryAsync(entry, cancellationToken))
                    {
                        var current = await reader.IsDirectoryAsync(after, cancellationToken) ? after!.Value.Cid : default;
                        open.Enqueue(($"{directory.Prefix}{name}/", entry.Cid, current));
                    }
                }
            }
        }
        catch (Exception error) when (IsUnreadable(error))
        {
            _warnings.Add($"{older} could not be searched for another name of the files, and stays as it is: {Describe(error)}");
        }

        return gone;
    }

    /// <summary>Notes the roots that have the purged content at another path. Returns whether that path is new.</summary>
    private async Task<bool> AddOtherPathAsync(
        string path, List<Cid> roots, HashSet<Cid> contents, Findings found, CancellationToken cancellationToken)
    {
        // A file that the newest version has under another name stays, as it does after any removal.
        if (await FindAsync(roots[0], path, cancellationToken) is { } kept && contents.Contains(kept.Cid))
        {
            _warnings.Add($"the newest version has the same content as \"{path}\", which stays");
            return false;
        }

        var isNew = false;
        foreach (var root in roots)
        {
            if (await FindAsync(root, path, cancellationToken) is { } entry && contents.Contains(entry.Cid))
                isNew |= found.Add(root, path);
        }

        return isNew;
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
                if (await AddOtherPathAsync(path, roots, contents, found, cancellationToken))
                    open.Enqueue(path);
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
        catch (Exception error) when (IsUnreadable(error))
        {
            _warnings.Add($"{root} could not be searched, and stays as it is: {Describe(error)}");
            return _entries[(root, path)] = null;
        }
    }

    private sealed class Findings
    {
        public HashSet<Cid> Roots { get; } = [];

        public HashSet<string> Paths { get; } = new(StringComparer.Ordinal);

        public List<Cid> OtherPins { get; } = [];

        public Dictionary<Cid, V1.PurgeUploadsRequest.Types.Entry> Entries { get; } = [];

        public HashSet<(Cid Older, Cid Newer)> Compared { get; } = [];

        /// <summary>Returns whether the path is new.</summary>
        public bool Add(Cid root, string path)
        {
            Roots.Add(root);
            return Paths.Add(path);
        }
    }
}
