using Ipld;

namespace Cluster.Backup;

/// <summary>
/// Reads the blocks of a restore. It takes no lock, and loads the index again if a concurrent prune has moved blocks. Not thread-safe.
/// </summary>
internal sealed class BlockReader(BackupContext context) : IDisposable
{
    private Archive? _archive;

    /// <summary>The stored size of the blocks that <see cref="FindFaultAsync"/> has reached.</summary>
    public long NeededBytes => _archive?.Packs.Sum(static pack => pack.NeededBytes) ?? 0;

    /// <summary>Returns null if the backup has all blocks of a DAG, and otherwise what is wrong with it.</summary>
    public Task<string?> FindFaultAsync(Dag dag, CancellationToken cancellationToken) =>
        UseAsync(archive => new DagWalker(archive, isGrowing: false).FindFaultAsync(dag, cancellationToken), cancellationToken);

    /// <summary>Returns a block, whose bytes are valid until the next read; null if it is missing or damaged.</summary>
    public Task<Block?> ReadAsync(Cid cid, CancellationToken cancellationToken) => UseAsync(
        archive => archive.Index.Find(IndexRow.GetKey(cid)) is { } found ? archive.ReadAsync(found.Row, cancellationToken) : default,
        cancellationToken);

    /// <summary>Does the same for a block of a file, which may be inline, or stored under a raw CID as a part of a shard.</summary>
    public async Task<Block?> ReadContentAsync(Cid cid, CancellationToken cancellationToken) =>
        Block.GetInline(cid) ?? await ReadAsync(cid, cancellationToken)
        ?? (cid.Codec == Multicodec.DagPb && await ReadAsync(Cid.CreateV1(Multicodec.Raw, cid.Multihash), cancellationToken) is { } raw
            ? Block.Decode(cid, raw.Data)
            : null);

    /// <summary>Returns the row of a block in the index that the last read has used; null if it has none.</summary>
    public FoundRow? Find(Cid cid) => _archive?.Index.Find(IndexRow.GetKey(cid));

    /// <summary>Returns whether a block has no links, and is in a pack from which every read has succeeded so far.</summary>
    public bool IsUnsuspectedLeaf(Cid cid) => _archive?.Index.Find(IndexRow.GetKey(cid)) is { Row: var row } && row.IsLeaf(cid)
        && _archive.Packs[row.Pack] is { IsSound: not false, IsArchived: false };

    public void Dispose() => _archive?.Dispose();

    private Task<T> UseAsync<T>(Func<Archive, ValueTask<T>> read, CancellationToken cancellationToken) => Archive.RetryAsync(async () =>
    {
        try
        {
            return await read(_archive ??= await Archive.OpenAsync(context, new() { UsesCache = true }, cancellationToken));
        }
        catch (FileNotFoundException)
        {
            _archive?.Dispose();
            _archive = null;
            throw;
        }
    });
}
