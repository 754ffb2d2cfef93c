using Cluster.Storage.Native;

namespace Cluster.Storage;

/// <summary>Receives a row of <see cref="Database.Salvage"/>; the bytes are valid during the call only.</summary>
public delegate void RowVisitor(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

public sealed partial class Database
{
    /// <summary>
    /// Reads what is readable of a damaged database, which stays unchanged. Needs room for a copy beside it. Rows may come several times,
    /// and with values that were overwritten or deleted.
    /// </summary>
    /// <param name="path">The folder.</param>
    /// <param name="options">The options of the database.</param>
    /// <param name="prefixes">Beginnings of the wanted keys.</param>
    /// <param name="visitor">Receives the rows.</param>
    /// <returns>The errors that it went around.</returns>
    public static IReadOnlyCollection<string> Salvage(
        string path, DatabaseOptions options, IReadOnlyList<byte[]> prefixes, RowVisitor visitor)
    {
        RocksDbLibrary.Ensure();
        var errors = new HashSet<string>();
        var copy = System.IO.Path.TrimEndingDirectorySeparator(path) + ".salvage";
        if (Directory.Exists(copy))
            Directory.Delete(copy, recursive: true);
        Directory.CreateDirectory(copy);
        try
        {
            // A repair needs no manifest and reads past damage in a log, but drops a whole table for one damaged block.
            foreach (var file in new DirectoryInfo(path).EnumerateFiles().Where(static file => file.Extension is ".sst" or ".log"))
                file.CopyTo(System.IO.Path.Combine(copy, file.Name));
            if (TryRun(() => Repair(copy)))
                TryRun(() => Read(copy));
            TryRun(() => Read(path));
            return errors;
        }
        finally
        {
            Directory.Delete(copy, recursive: true);
        }

        void Read(string folder)
        {
            using var database = new Database(OpenHandle(folder, options with { ReadOnly = true }), folder, WriteBufferBytes(options));
            foreach (var prefix in prefixes)
            {
                if (!TryRun(() => database.Visit(prefix, visitor, isBackward: false)))
                    TryRun(() => database.Visit(prefix, visitor, isBackward: true));
            }
        }

        bool TryRun(Action step)
        {
            try
            {
                step();
                return true;
            }
            catch (StorageException e) when (e.Kind == StorageErrorKind.Corruption || e.MeansDamagedFile)
            {
                errors.Add(e.Message);
                return false;
            }
        }
    }

    private static void Repair(string path)
    {
        var options = RocksDb.rocksdb_options_create();
        RocksDb.rocksdb_repair_db(options, path, out var error);
        RocksDb.rocksdb_options_destroy(options);
        RocksDb.Check(error, path);
    }

    private void Visit(byte[] prefix, RowVisitor visitor, bool isBackward)
    {
        using var cursor = CreateCursor(CursorRange.Prefix(prefix), fillCache: false);
        while (isBackward ? cursor.MovePrevious() : cursor.MoveNext())
            visitor(cursor.Key, cursor.Value);
    }
}
