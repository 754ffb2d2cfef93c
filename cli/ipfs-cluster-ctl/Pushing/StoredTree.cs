using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Folders;
using Cluster.Ctl.Mirroring;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>The directory that a push replaces. It is read from the cache if that has the same tree, and otherwise from the peer.</summary>
/// <param name="client">The peer.</param>
/// <param name="target">The directory.</param>
/// <param name="cache">The cache if it has exactly this tree; otherwise null.</param>
internal sealed class StoredTree(ClusterClient client, PushTarget target, TreeCache? cache)
{
    /// <summary>The directory; null if the path is free.</summary>
    public CachedEntry? Root { get; } =
        cache?.Root ?? (target.Directory.IsDefined ? new("", FileKind.Folder, new(target.Directory, 0)) : null);

    /// <summary>Whether parts of it may be lost, so that a directory which cannot be listed is no error.</summary>
    public bool MayBeDamaged { get; init; }

    /// <summary>Returns the entries of a directory in ordinal order; null if it is damaged. Those from the peer have no sizes.</summary>
    public async ValueTask<CachedEntry[]?> ListAsync(CachedEntry directory, string path, CancellationToken cancellationToken)
    {
        if (directory.Subtree is { } subtree)
            return cache!.List(subtree);
        try
        {
            var request = new ListDirectoryRequest { Cid = $"{target.Root}", Path = FolderPath.Join(target.Path, path) };
            return await client.CallStreamAsync<ContentEntry>(request, cancellationToken)
                .Select(static entry => new CachedEntry(entry.Name, ToKind(entry.Type), new(Cid.Parse(entry.Cid), 0)))
                .OrderBy(static entry => entry.Name, StringComparer.Ordinal).ToArrayAsync(cancellationToken);
        }
        catch (ClusterApiException error) when (MayBeDamaged && error.Error.Code != 0 && !error.Cause.IsDenial())
        {
            return null;
        }
    }

    /// <summary>Returns the entry at a path; null if there is none.</summary>
    public async Task<CachedEntry?> FindAsync(string path, CancellationToken cancellationToken)
    {
        var entry = Root;
        var names = path.Split('/');
        foreach (var name in names)
        {
            if (entry is not { Kind: FileKind.Folder })
                return null;
            if (entry.Subtree is not { } subtree)
            {
                return await target.FindAsync(client, path, cancellationToken) is { } info
                    ? new(names[^1], ToKind(info.Type), new(Cid.Parse(info.Cid), (ulong)info.DagSizeBytes))
                    : null;
            }

            entry = cache!.List(subtree).Find(name);
        }

        return entry;
    }

    private static FileKind ToKind(EntryType type) => type switch
    {
        EntryType.Directory => FileKind.Folder,
        EntryType.Symlink => FileKind.Symlink,
        _ => FileKind.Regular,
    };
}
