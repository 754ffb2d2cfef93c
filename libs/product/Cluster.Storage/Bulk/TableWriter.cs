using Cluster.Storage.Native;

namespace Cluster.Storage.Bulk;

/// <summary>
/// Writes rows in ascending order into tables of a <see cref="BulkLoad"/>. The keys of one table have the same first two bytes, and no
/// other writer of the load may use those. Not thread-safe.
/// </summary>
public sealed class TableWriter : IRowWriter, IDisposable
{
    private const long MaxTableBytes = 64 << 20;

    private readonly BulkLoad _load;
    private nint _writer;
    private long _bytes;
    private (byte, byte) _prefix;

    internal TableWriter(BulkLoad load, nint options)
    {
        _load = load;
        var environment = RocksDb.rocksdb_envoptions_create();
        _writer = RocksDb.rocksdb_sstfilewriter_create(environment, options);
        RocksDb.rocksdb_envoptions_destroy(environment);
    }

    /// <inheritdoc/>
    public unsafe void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ObjectDisposedException.ThrowIf(_writer == 0, this);
        if (_bytes >= MaxTableBytes || (key[0], key[1]) != _prefix)
            Complete();
        nint error;
        if (_bytes == 0)
        {
            _prefix = (key[0], key[1]);
            RocksDb.rocksdb_sstfilewriter_open(_writer, _load.AddTable(), out error);
            RocksDb.Check(error);
        }

        fixed (byte* k = key, v = value)
            RocksDb.rocksdb_sstfilewriter_put(_writer, k, (nuint)key.Length, v, (nuint)value.Length, out error);
        RocksDb.Check(error);
        _bytes += key.Length + value.Length;
    }

    /// <summary>Ends the present table, durably.</summary>
    public void Complete()
    {
        ObjectDisposedException.ThrowIf(_writer == 0, this);
        if (_bytes == 0)
            return;
        _bytes = 0;
        RocksDb.rocksdb_sstfilewriter_finish(_writer, out var error);
        RocksDb.Check(error);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_writer != 0)
            RocksDb.rocksdb_sstfilewriter_destroy(_writer);
        _writer = 0;
    }
}
