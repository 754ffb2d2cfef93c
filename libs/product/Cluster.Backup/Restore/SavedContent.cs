using Ipld;

namespace Cluster.Backup;

/// <summary>A block that a location should have is missing or damaged.</summary>
public sealed class LostBlockException(Cid cid) : Exception($"the block {cid} is missing or damaged in the backup");

/// <summary>
/// Reads files and directories from a location without a cluster. All its backups share their blocks, so this needs no manifest. Malformed
/// content causes an <see cref="InvalidDataException"/> or a <see cref="FormatException"/>. Not thread-safe.
/// </summary>
public sealed class SavedContent(BackupContext context) : IDisposable
{
    private readonly BlockReader _blocks = new(context);
    private readonly HashSet<Cid> _omitted = [];

    /// <summary>A reader of a DAG may ask for a block while it still waits for another.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Returns the entry at a path below a CID.</summary>
    /// <exception cref="BackupException">There is no such entry.</exception>
    public async Task<(Cid Cid, FileNode Node)> ResolveAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        if (await _blocks.ReadContentAsync(root, cancellationToken) is null)
            throw new BackupException($"{context.Store.Location} has no content for {root}. \"backup ls --id ID\" lists the saved pins");
        var (cid, node) = (root, await ReadNodeAsync(root, cancellationToken));
        foreach (var name in path.Split('/').Where(static name => name is not ("" or ".")))
        {
            for (var (depth, isTable) = (0, true); isTable; depth++)
            {
                (cid, isTable) = node is { IsDirectory: true } ? node.Find(FileNameText.ToBytes(name), depth) : default;
                node = cid.IsDefined
                    ? await ReadNodeAsync(cid, cancellationToken)
                    : throw new BackupException($"{root} has no entry \"{path}\". \"backup ls LOCATION CID\" lists a directory");
            }
        }

        return (cid, node ?? throw new BackupException($"{cid} is neither a file nor a directory. Use \"backup restore\" for it"));
    }

    /// <summary>Returns the first block of an entry; null if it is other data than a file, a directory or a symbolic link.</summary>
    public async Task<FileNode?> ReadNodeAsync(Cid cid, CancellationToken cancellationToken) =>
        FileNode.Parse(cid, await ReadAsync(cid, cancellationToken));

    public IAsyncEnumerable<DagPbLink> ListAsync(FileNode directory, CancellationToken cancellationToken) =>
        new DagReader(ReadAsync, readAhead: 1).ListAsync(directory, cancellationToken);

    public Task WriteTarAsync(Cid root, Stream output, CancellationToken cancellationToken) =>
        new DagReader(ReadAsync, readAhead: 1).WriteTarAsync(root, "content", output, cancellationToken);

    /// <summary>Reports and counts the entries below a directory that cannot be read whole, and leaves them out from now on.</summary>
    public async Task<long> OmitLostAsync(Cid directory, CancellationToken cancellationToken)
    {
        long count = 0;
        await foreach (var (cid, path) in new LostFiles(_blocks, readsAll: true).FindAsync(directory, cancellationToken))
        {
            _omitted.Add(cid);
            context.ReportLostFile(directory, path);
            count++;
        }

        return count;
    }

    public void Dispose()
    {
        _blocks.Dispose();
        _turn.Dispose();
    }

    private async Task<byte[]> ReadAsync(Cid cid, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var block = await _blocks.ReadContentAsync(cid, cancellationToken) ?? throw new LostBlockException(cid);
            return _omitted.Count > 0 && LostFiles.ParseDirectory(block) is { } directory
                ? DagPbNode.Encode([.. directory.Links.Where(link => !_omitted.Contains(link.Cid))], directory.Fields.Encode())
                : block.Data.ToArray();
        }
        finally
        {
            _turn.Release();
        }
    }
}
