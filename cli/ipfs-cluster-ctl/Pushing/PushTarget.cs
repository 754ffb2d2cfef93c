using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Folders;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>The directory of a folder that a push replaces, as it is at the beginning of one attempt.</summary>
/// <param name="Folder">The name of the folder.</param>
/// <param name="Path">The path below its root.</param>
internal sealed record PushTarget(string Folder, string Path)
{
    /// <summary>The root of the newest version; undefined if the push creates the folder.</summary>
    public Cid Root { get; private init; }

    /// <summary>The directory at the path; undefined if the path is free.</summary>
    public Cid Directory { get; private init; }

    /// <summary>The newest version; null if the name has no history.</summary>
    public FolderVersion? Head { get; private init; }

    public IReadOnlyList<string> Warnings { get; private init; } = [];

    public string Name => FolderPath.Join(Folder, Path);

    /// <exception cref="CommandException">The text names no directory of a folder.</exception>
    public static async Task<PushTarget> ResolveAsync(ClusterClient client, string text, string owner, CancellationToken cancellationToken)
    {
        var names = text.Split('/');
        if (names[0].Length == 0 || names.Contains("..") || Cid.TryParse(names[0], out _, out _))
            throw new CommandException(string.Empty, $"\"{text}\" must begin with the name of a folder, and must not contain \"..\".");
        ResolvedName found;
        try
        {
            found = await client.CallAsync<ResolvedName>(new ResolveNameRequest { Name = text, Owner = owner }, cancellationToken);
        }
        catch (ClusterApiException error) when (error.Cause is ErrorCause.NotPinned or ErrorCause.VersionUnpinned)
        {
            // A name with an @ is more likely a mistyped version than a new folder.
            var isTaken = names[0].Contains('@', StringComparison.Ordinal)
                || (error.Cause == ErrorCause.VersionUnpinned && await HasPinnedVersionAsync(client, names[0], owner, cancellationToken));
            if (isTaken)
                throw;
            return new(names[0], FolderPath.Join(names[1..]));
        }

        if (text.StartsWith(found.Name + "@", StringComparison.Ordinal))
            throw new CommandException(string.Empty, $"a push follows the newest version, so give \"{found.Name}\" without @VERSION.");
        var target = new PushTarget(found.Name, FolderPath.Join(found.Path))
        {
            Root = Cid.Parse(found.Cid),
            Head = found.Version,
            Warnings = found.Warnings,
        };

        // A version is a directory. Its block is not read here, so that a push can replace a damaged one.
        if (target is { Path: "", Head: not null })
            return target with { Directory = target.Root };
        var info = await target.FindAsync(client, "", cancellationToken);
        return info is null or { Type: EntryType.Directory }
            ? target with { Directory = info is null ? default : Cid.Parse(info.Cid) }
            : throw new CommandException(string.Empty, $"\"{target.Name}\" is a file. Remove it first, or choose another name.");
    }

    /// <summary>Returns the stored entry at a path below the target; null if there is none.</summary>
    public async Task<ContentInfo?> FindAsync(ClusterClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            var request = new GetContentInfoRequest { Cid = $"{Root}", Path = FolderPath.Join(Path, path) };
            return await client.CallAsync<ContentInfo>(request, cancellationToken);
        }
        catch (ClusterApiException error) when (error.Cause == ErrorCause.PathNotFound)
        {
            return null;
        }
    }

    /// <summary>Lists the versions of a folder, the newest first.</summary>
    public static async IAsyncEnumerable<FolderVersion> ListVersionsAsync(
        ClusterClient client, string folder, string owner, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ListFolderVersionsRequest { Folder = folder, Owner = owner, PageSize = 20 };
        do
        {
            var page = await client.CallAsync<ListFolderVersionsResponse>(request, cancellationToken);
            foreach (var version in page.Versions)
                yield return version;
            request.PageToken = page.NextPageToken;
            request.PageSize = 1000;
        }
        while (request.PageToken.Length > 0);
    }

    private static ValueTask<bool> HasPinnedVersionAsync(
        ClusterClient client, string folder, string owner, CancellationToken cancellationToken) =>
        ListVersionsAsync(client, folder, owner, cancellationToken)
            .AnyAsync(static version => version is { Pinned: true, Ended: false }, cancellationToken);
}
