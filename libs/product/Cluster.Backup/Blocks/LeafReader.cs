namespace Cluster.Backup;

/// <summary>Reads blocks without links. While they follow each other in a pack, it reads ever longer ranges. Not thread-safe.</summary>
internal sealed class LeafReader(IBackupStore store)
{
    private const int MinRange = 64 << 10;
    private const int MaxRange = 8 << 20;

    private byte[] _buffer = [];
    private (Pack? Pack, int Offset, int Length) _range;

    /// <summary>Returns null if the block is damaged. Its bytes are valid until the next read.</summary>
    public async ValueTask<Block?> ReadAsync(Pack pack, IndexRow row, CancellationToken cancellationToken)
    {
        var end = _range.Offset + _range.Length;
        if (pack != _range.Pack || row.Offset < _range.Offset || row.Offset + row.Length > end)
        {
            // The cluster sends the blocks of a batch in any order, so a block that is merely near counts as the next one.
            var follows = pack == _range.Pack && Math.Abs(row.Offset - end) <= _range.Length + row.Length;
            var wanted = Math.Max(row.Length, follows && row.Offset >= _range.Offset ? Math.Min(2 * _range.Length, MaxRange) : MinRange);

            // The large buffer causes a full garbage collection, which a few small reads do not need.
            if (_buffer.Length < wanted)
                _buffer = GC.AllocateUninitializedArray<byte>(wanted <= MinRange ? MinRange : Math.Max(wanted, MaxRange));
            _range = default;
            var length = await store.ReadAsync(pack.File!.Name, row.Offset, _buffer.AsMemory(0, wanted), cancellationToken);
            _range = (pack, row.Offset, length);
        }

        return PackFormat.Read(_buffer.AsMemory(0, _range.Length)[(row.Offset - _range.Offset)..], row);
    }
}
