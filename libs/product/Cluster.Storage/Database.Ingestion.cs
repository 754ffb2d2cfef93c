using Cluster.Storage.Native;

namespace Cluster.Storage;

public sealed partial class Database
{
    /// <summary>By default a compaction only moves a file there, with its deletions.</summary>
    private const byte RewriteLastLevel = 2;

    internal nint NativeOptions => _handle.Options;

    /// <summary>Moves tables that do not overlap into the database.</summary>
    internal void Ingest(string[] tables, ReadOnlySpan<byte> firstBytes)
    {
        // Tables go straight to the last level only if no file or deletion spans their range. Otherwise all are compacted once more.
        Flush();
        var compaction = RocksDb.rocksdb_compactoptions_create();
        RocksDb.rocksdb_compactoptions_set_bottommost_level_compaction(compaction, RewriteLastLevel);
        foreach (var first in firstBytes)
            RocksDb.rocksdb_compact_range_opt(_handle, compaction, [first], 1, [first, byte.MaxValue], 2);
        RocksDb.rocksdb_compactoptions_destroy(compaction);

        var options = RocksDb.rocksdb_ingestexternalfileoptions_create();
        RocksDb.rocksdb_ingestexternalfileoptions_set_move_files(options, 1);
        RocksDb.rocksdb_ingest_external_file(_handle, tables, (nuint)tables.Length, options, out var error);
        RocksDb.rocksdb_ingestexternalfileoptions_destroy(options);
        RocksDb.Check(error, Path);
    }
}
