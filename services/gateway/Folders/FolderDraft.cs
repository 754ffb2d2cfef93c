using System.Runtime.InteropServices;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.Folders;

/// <summary>A version that is being made: its base with the steps so far. After an error it is useless. For one use.</summary>
internal sealed class FolderDraft(FolderCalls calls, FolderBlocks blocks, FolderEditor editor, Cid earlier)
{
    /// <summary>The directories that one link may merge. A small DAG can have any number of paths.</summary>
    private const int MaxMergedDirectories = 100_000;

    private int _mergedDirectories;

    public FolderEditor Editor => editor;

    public FolderBlocks Blocks => blocks;

    /// <summary>The paths that the steps have changed.</summary>
    public List<string> Paths { get; } = [];

    public List<string> Messages { get; } = [];

    /// <summary>The keys of those changes that have a request ID.</summary>
    public List<string> RequestKeys { get; } = [];

    /// <summary>The other pins of which the version has blocks.</summary>
    public HashSet<Cid> Sources { get; } = [];

    public HashSet<Cid> UnpinnedSources { get; } = [];

    /// <summary>The bytes that the uploads in <see cref="UnpinnedSources"/> have brought.</summary>
    public long UploadedBytes { get; private set; }

    public bool OnlyRemoves { get; private set; } = true;

    public static async Task<FolderDraft> OpenAsync(
        FolderCalls calls, FolderBlocks blocks, V1.FolderBase start, FolderFormat? format, CancellationToken cancellationToken)
    {
        var root = blocks.Open(start.Cid);
        var editor = await FolderEditor.OpenAsync(root, blocks.Fetch, FolderInput.ParseFormat(format, root), blocks, cancellationToken);
        return new(calls, blocks, editor, root);
    }

    public async Task ApplyAsync(FolderStep step, CancellationToken cancellationToken)
    {
        foreach (var condition in step.Conditions)
            await CheckAsync(condition, cancellationToken);
        OnlyRemoves &= step.Remove is not null;
        await (step switch
        {
            { Put: { } put } => PutAsync(put, cancellationToken),
            { Link: { } link } => LinkAsync(link, cancellationToken),
            { MakeDirectory: { } directory } => MakeDirectoryAsync(directory, cancellationToken),
            { Move: { } move } => TransferAsync(move, removes: true, cancellationToken),
            { Copy: { } copy } => TransferAsync(copy, removes: false, cancellationToken),
            { Remove: { } remove } => RemoveAsync(remove, cancellationToken),
            _ => throw ApiStatus.InvalidArgument("steps", "each needs one of put, link, make_directory, move, copy and remove"),
        });
    }

    /// <summary>Puts an entry of an opened pin in place of whatever is at a path, or with null removes what is there.</summary>
    public async Task ReplaceAsync(string[] path, FolderEntry? entry, CancellationToken cancellationToken)
    {
        OnlyRemoves &= entry is null;
        await (entry is { } stored ? editor.SetAsync(path, stored, cancellationToken) : editor.RemoveAsync(path, cancellationToken));
        Paths.Add(string.Join('/', path));
    }

    private static RpcException CreateObstacleError(string[] path, bool isDirectory) => ApiStatus.Create(
        StatusCode.FailedPrecondition,
        isDirectory ? ErrorCause.IsDirectory : ErrorCause.Unspecified,
        $"\"{string.Join('/', path)}\" is a {(isDirectory ? "directory" : "file")} in the folder. Remove it first, or choose another name");

    private async Task CheckAsync(PathCondition condition, CancellationToken cancellationToken)
    {
        var path = FolderInput.ParsePath(condition.Path, "conditions.path");
        var entry = await editor.FindAsync(path, cancellationToken);
        var isMet = condition switch
        {
            { Free: true } => entry is null,
            { Directory: true } => await editor.IsDirectoryAsync(path, cancellationToken) == true,
            _ when Cid.TryParse(condition.Cid, out var expected, out _) => entry?.Cid.ToV1() == expected.ToV1(),
            _ => throw ApiStatus.InvalidArgument("conditions", "each needs a valid cid, or true in free or directory"),
        };
        if (isMet)
            return;
        var state = entry is null ? "is not in the folder" : condition.Free ? "exists already" : "is not what the change expects";
        throw FolderInput.CreateConflictError(path, entry, $"{state}, so nothing was changed. Look at the folder again");
    }

    private async Task ThrowIfTakenAsync(string[] path, CancellationToken cancellationToken)
    {
        if (await editor.FindAsync(path, cancellationToken) is { } entry)
            throw FolderInput.CreateConflictError(path, entry, "is a file in the folder. Remove it first, or choose another name");
    }

    private async Task PutAsync(PutStep step, CancellationToken cancellationToken)
    {
        var path = FolderInput.ParsePath(step.Path, "put.path", mayBeRoot: true);
        switch (await IsDirectoryAsync(path, cancellationToken))
        {
            case true:
                throw CreateObstacleError(path, isDirectory: true);
            case false when step.NoReplace:
                await ThrowIfTakenAsync(path, cancellationToken);
                break;
            case false when await IsUnreadableAsync(path, cancellationToken):
                await editor.RemoveAsync(path, cancellationToken);
                break;
        }

        var data = MemoryMarshal.TryGetArray(step.Data.Memory, out var array) ? array : step.Data.ToByteArray();
        using var content = new MemoryStream(data.Array ?? [], data.Offset, data.Count, writable: false);
        await editor.PutAsync(path, step.Symlink ? ImportPartKind.Symlink : ImportPartKind.File, content, cancellationToken);
        Paths.Add(string.Join('/', path));
    }

    private async Task MakeDirectoryAsync(MakeDirectoryStep step, CancellationToken cancellationToken)
    {
        var path = FolderInput.ParsePath(step.Path, "make_directory.path", mayBeRoot: true);
        if (await IsDirectoryAsync(path, cancellationToken) == true)
            return;
        await editor.PutAsync(path, ImportPartKind.Directory, Stream.Null, cancellationToken);
        Paths.Add(string.Join('/', path));
    }

    private async Task RemoveAsync(RemoveStep step, CancellationToken cancellationToken)
    {
        var path = FolderInput.ParsePath(step.Path, "remove.path");
        _ = await editor.FindAsync(path, cancellationToken) ?? throw FolderInput.CreateMissingError(path);
        if (!step.Recursive && await IsDirectoryAsync(path, cancellationToken) == true)
            throw FolderInput.CreateDirectoryError(path);
        await ReplaceAsync(path, entry: null, cancellationToken);
    }

    private async Task TransferAsync(TransferStep step, bool removes, CancellationToken cancellationToken)
    {
        var from = FolderInput.ParsePath(step.From, "from");
        var to = FolderInput.ParsePath(step.To, "to", mayBeRoot: true);
        var entry = await editor.FindAsync(from, cancellationToken) ?? throw FolderInput.CreateMissingError(from);
        if (from.SequenceEqual(to))
            return;
        if (removes && to.AsSpan().StartsWith(from))
            throw ApiStatus.InvalidArgument("to", $"\"{step.From}\" cannot be moved into itself");
        if (await IsDirectoryAsync(to, cancellationToken) is { } isDirectory
            && (isDirectory || await IsDirectoryAsync(from, cancellationToken) == true))
        {
            throw CreateObstacleError(to, isDirectory);
        }

        if (step.NoReplace)
            await ThrowIfTakenAsync(to, cancellationToken);
        if (removes)
            await ReplaceAsync(from, entry: null, cancellationToken);
        await ReplaceAsync(to, entry, cancellationToken);
    }

    private async Task LinkAsync(LinkStep step, CancellationToken cancellationToken)
    {
        var path = FolderInput.ParsePath(step.Path, "link.path", mayBeRoot: true);
        var found = await calls.FindAsync(new() { Name = step.Source }, cancellationToken);
        var pin = blocks.Open(found.Cid);
        var inner = FolderInput.ParsePath(found.Path, "link.source", mayBeRoot: true);
        var entry = await blocks.Reader.FindAsync(pin, inner, cancellationToken)
            ?? throw ApiStatus.Create(StatusCode.NotFound, ErrorCause.PathNotFound, $"{pin} has no entry \"{found.Path}\"");
        if (pin != earlier)
            Sources.Add(pin);
        if (step.UnpinSource && UnpinnedSources.Add(pin))
            UploadedBytes = long.CreateSaturating((UInt128)UploadedBytes + (found.HasAddedBytes ? (ulong)found.AddedBytes : entry.Size));
        await MergeAsync(path, entry, step.NoReplace, cancellationToken);
    }

    /// <summary>Copies an entry as <c>cp -rp</c> does.</summary>
    private async Task MergeAsync(string[] path, FolderEntry entry, bool noReplace, CancellationToken cancellationToken)
    {
        var wasDirectory = await IsDirectoryAsync(path, cancellationToken);
        if (wasDirectory is { } present && present != await blocks.Reader.IsDirectoryAsync(entry, cancellationToken))
            throw CreateObstacleError(path, present);
        if (wasDirectory != true)
        {
            if (noReplace)
                await ThrowIfTakenAsync(path, cancellationToken);
            await ReplaceAsync(path, entry, cancellationToken);
            return;
        }

        if (++_mergedDirectories > MaxMergedDirectories)
            throw ApiStatus.InvalidArgument("link.source", $"a change can merge at most {MaxMergedDirectories} directories");

        var attributes = await blocks.Reader.GetAttributesAsync(entry.Cid, cancellationToken);
        if (!attributes.IsEmpty)
            await editor.SetAttributesAsync(path, attributes, cancellationToken);

        // The comparison skips equal files, which count as taken too.
        var current = path.Length > 0 && !noReplace ? (await editor.FindAsync(path, cancellationToken))!.Value.Cid : default;
        foreach (var (name, _, child) in await blocks.Reader.CompareAsync(current, entry.Cid, cancellationToken))
        {
            if (child is { } added)
                await MergeAsync([.. path, name], added, noReplace, cancellationToken);
        }
    }

    /// <summary>An entry that is lost to damage counts as a file, so that it can be replaced or removed.</summary>
    private async Task<bool?> IsDirectoryAsync(string[] path, CancellationToken cancellationToken) =>
        await IsUnreadableAsync(path, cancellationToken) ? false : await editor.IsDirectoryAsync(path, cancellationToken);

    private async Task<bool> IsUnreadableAsync(string[] path, CancellationToken cancellationToken)
    {
        try
        {
            await editor.IsDirectoryAsync(path, cancellationToken);
            return false;
        }
        catch (MissingBlockException error)
        {
            // A holder that is only offline may have a whole directory there.
            var entry = await editor.FindAsync(path, cancellationToken);
            if (entry?.Cid == error.Block && await calls.IsDamagedAsync(earlier, cancellationToken))
                return true;
            throw;
        }
    }
}
