using System.Collections.Concurrent;

namespace Cluster.Storage.Bulk;

/// <summary>
/// Fills unused ranges of a database with finished tables. Each row is written once, without log, memtable and compactions. One at a time
/// for a database. Sorters and writers may work on several threads.
/// </summary>
public sealed class BulkLoad : IDisposable
{
    private readonly Database _database;
    private readonly string _folder;
    private readonly ConcurrentQueue<string> _tables = new();

    /// <summary>Begins a load. If it is interrupted, the next open of the database deletes its files.</summary>
    public BulkLoad(Database database)
    {
        _database = database;
        _folder = Directory.CreateDirectory(GetFolder(database.Path)).FullName;
    }

    /// <summary>Returns a sorter that keeps this many bytes in memory.</summary>
    public RowSorter CreateSorter(int runBytes = 16 << 20) => new(CreatePath(), runBytes);

    /// <summary>Returns a writer for rows that are in order already.</summary>
    public TableWriter CreateWriter() => new(this, _database.NativeOptions);

    /// <summary>Writes the rows of a sorter into tables.</summary>
    public void Write(RowSorter sorter, CancellationToken cancellationToken)
    {
        using var writer = CreateWriter();
        for (var rows = sorter.CreateCursor(); rows.MoveNext();)
        {
            cancellationToken.ThrowIfCancellationRequested();
            writer.Put(rows.Key, rows.Value);
        }

        writer.Complete();
    }

    /// <summary>Adds the completed tables to the database, all at once and durably.</summary>
    /// <param name="firstBytes">The first bytes of their keys.</param>
    public void Commit(params ReadOnlySpan<byte> firstBytes)
    {
        if (!_tables.IsEmpty)
            _database.Ingest([.. _tables], firstBytes);
    }

    /// <inheritdoc/>
    public void Dispose() => DeleteFiles(_database.Path);

    internal static void DeleteFiles(string database)
    {
        if (Directory.Exists(GetFolder(database)))
            Directory.Delete(GetFolder(database), recursive: true);
    }

    internal string AddTable()
    {
        var path = CreatePath();
        _tables.Enqueue(path);
        return path;
    }

    private static string GetFolder(string database) => Path.Combine(database, "loading");

    private string CreatePath() => Path.Combine(_folder, Path.GetRandomFileName());
}
