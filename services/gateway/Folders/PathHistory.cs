using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Folders;

/// <summary>
/// Finds the versions of a folder that have changed a path. The paths in a record may be shortened to directories, and those of an add are
/// unknown, so the entries of pinned versions are read and compared. For one request.
/// </summary>
internal sealed class PathHistory(ServiceClients peer, ListPathVersionsRequest request)
{
    private readonly string[] _path = FolderInput.ParsePath(request.Path, "path", mayBeRoot: true);
    private readonly FolderCalls _calls = new(peer);
    private readonly FolderBlocks _blocks = new(peer);
    private readonly List<FolderVersion> _versions = [];
    private readonly Dictionary<string, FolderVersion> _byId = [];
    private readonly Dictionary<string, PathVersion> _entries = [];

    public async IAsyncEnumerable<PathVersion> ListAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var mayLag = await ReadVersionsAsync(cancellationToken);
        var isFound = false;
        foreach (var version in _versions)
        {
            var change = version.Pinned ? await CompareAsync(version, cancellationToken) : version.Paths.Count > 0 ? new() : null;
            if (change is null)
                continue;
            isFound = true;
            version.Paths.Clear();
            change.Version = version;
            yield return change.WithLag(mayLag);
        }

        if (!isFound)
        {
            var text = $"no pinned version of \"{request.Folder}\" has \"{request.Path}\"";
            throw ApiStatus.Create(StatusCode.NotFound, ErrorCause.PathNotFound, text);
        }
    }

    /// <summary>Keeps of the paths of each version only one, which is the wanted path or lies below it.</summary>
    private async Task<bool> ReadVersionsAsync(CancellationToken cancellationToken)
    {
        var path = string.Join('/', _path);
        var listing = new ListFolderVersionsRequest { Folder = request.Folder, PageSize = ApiLimits.MaxBatchSize };
        var mayLag = false;
        do
        {
            var page = await _calls.ListAsync(listing, cancellationToken);
            foreach (var version in page.Versions)
            {
                string[] named = [.. version.Paths.Where(each => FolderPaths.Covers(path, each)).Take(1)];
                version.Paths.Clear();
                version.Paths.Add(named);
                _versions.Add(version);
                _byId[version.Id] = version;
            }

            mayLag |= page.MayLag;
            listing.PageToken = page.NextPageToken;
        }
        while (listing.PageToken.Length > 0);
        return mayLag;
    }

    /// <summary>Returns null if the version has the same entry as the nearest pinned one on the line of its first parents.</summary>
    private async Task<PathVersion?> CompareAsync(FolderVersion version, CancellationToken cancellationToken)
    {
        var earlier = FindParent(version);
        while (earlier is { Pinned: false })
            earlier = FindParent(earlier);

        var entry = await FindEntryAsync(version, cancellationToken);
        var before = earlier is null ? "" : (await FindEntryAsync(earlier, cancellationToken)).Cid;
        var kind = before.Length == 0 ? DifferenceKind.Added : entry.Cid.Length == 0 ? DifferenceKind.Removed : DifferenceKind.Changed;
        return entry.Cid == before ? null : new(entry) { Kind = kind };
    }

    private FolderVersion? FindParent(FolderVersion version) =>
        version.Parents is [var id, ..] && _byId.GetValueOrDefault(id) is { } parent && parent.Number < version.Number ? parent : null;

    private async Task<PathVersion> FindEntryAsync(FolderVersion version, CancellationToken cancellationToken)
    {
        if (_entries.TryGetValue(version.Cid, out var known))
            return known;
        var found = await _calls.FindAsync(new() { Name = version.Cid }, cancellationToken);
        _blocks.ForgetLinks();
        if (await _blocks.Reader.FindAsync(_blocks.Open(found.Cid), _path, cancellationToken) is not { Cid: var cid, Size: var size })
            return _entries[version.Cid] = new();

        // The link to a raw block states its size.
        var node = cid.Codec == Multicodec.DagPb ? FileNode.Parse(cid, await _blocks.Fetch([cid], cancellationToken)[0]) : null;
        return _entries[version.Cid] = new()
        {
            Cid = $"{cid}",
            Type = VersionComparer.ToEntryType(node),
            SizeBytes = node is null ? long.CreateSaturating(size) : node.IsDirectory ? 0 : node.Size,
        };
    }
}
