using Ipld;

namespace Cluster.Backup;

/// <summary>
/// Reads the blocks of a restore. While they follow each other in a pack, it reads ever longer ranges. It takes no lock, and loads the
/// index again if a concurrent prune has moved blocks. Not thread-safe.
/// </summary>
internal sealed class BlockReader(BackupContext context) : IDisposable
{
    private const int MinRange = 64 << 10;
    private const int MaxRange = 8 << 20;

    private Archive? _archive;
    private byte[] _buffer = [];
    private (Pack? Pack, int Offset, int Length) _range;

    /// <summary>Returns null if the backup has all blocks of a DAG, and otherwise what is wrong with it.</summary>
    public Task<string?> FindFaultAsync(Dag dag, CancellationToken cancellationToken) =>
        UseAsync(archive => new DagWalker(archive, isGrowing: false).FindFaultAsync(dag, cancellationToken), cancellationToken);

    /// <summary>Returns a block, whose bytes are valid until the next read; null if it is missing or damaged.</summary>
    public Task<Block?> ReadAsync(Cid cid, CancellationToken cancellationToken) =>
        UseAsync(archive => ReadAsync(archive, cid, cancellationToken), cancellationToken);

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

    private async ValueTask<Block?> ReadAsync(Archive archive, Cid cid, CancellationToken cancellationToken)
    {
        if (archive.Index.Find(IndexRow.GetKey(cid)) is not { Row: var row })
            return null;
        if (row.HasLinks)
            return await archive.ReadNodeAsync(row, cancellationToken);
        var pack = archive.Packs[row.Pack];
        var end = _range.Offset + _range.Length;
        if (pack != _range.Pack || row.Offset < _range.Offset || row.Offset + row.Length > end)
        {
            // The cluster sends the blocks of a batch in any order, so a block that is merely near counts as the next one.
            var follows = pack == _range.Pack && Math.Abs(row.Offset - end) <= _range.Length + row.Length;
            var wanted = Math.Max(row.Length, follows && row.Offset >= _range.Offset ? Math.Min(2 * _range.Length, MaxRange) : MinRange);
            if (_buffer.Length < wanted)
                _buffer = GC.AllocateUninitializedArray<byte>(Math.Max(wanted, MaxRange));
            _range = default;
            var length = await context.Store.ReadAsync(pack.File!.Name, row.Offset, _buffer.AsMemory(0, wanted), cancellationToken);
            _range = (pack, row.Offset, length);
        }

        return PackFormat.Read(_buffer.AsMemory(0, _range.Length)[(row.Offset - _range.Offset)..], row);
    }
}
