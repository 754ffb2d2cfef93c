using System.Globalization;

namespace Cluster.Migration.Lsm;

/// <summary>
/// Reads a database of LevelDB or Pebble: tables, and logs with what is in no table yet. Everything is checked before the first entry is returned,
/// except for the checksums of the data blocks.
/// </summary>
internal sealed class LsmDatabase : IDatastoreReader
{
    private readonly string _folder;
    private readonly List<RangeDeletion> _deletions = [];
    private readonly MemoryTable _memory = new();
    private readonly List<List<TableDescription>> _sources = [];

    private LsmDatabase(string folder, string manifestName)
    {
        _folder = folder;
        var manifestPath = Path.Combine(folder, manifestName);
        var manifest = Read(manifestPath, () =>
        {
            using var file = File.OpenRead(manifestPath);
            return Manifest.Read(file);
        });
        AddLogs(manifest);
        AddTables(manifest);
        _deletions.Sort(static (a, b) => a.Start.AsSpan().SequenceCompareTo(b.Start));
    }

    /// <summary>Opens a database of Pebble.</summary>
    public static LsmDatabase OpenPebble(string folder)
    {
        // Version 13 is the oldest that v1.1.6 opens, 24 the newest that it writes.
        const int oldest = 13;
        const int newest = 24;
        var text = ReadMarker(folder, "format-version") ?? throw new UnreadableDataException($"{folder} has no format version");
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version) || version is < oldest or > newest)
            throw new UnreadableDataException($"{folder} has the unknown format version {text}");
        return new LsmDatabase(folder, ReadMarker(folder, "manifest") ?? throw new UnreadableDataException($"{folder} has no manifest"));
    }

    /// <summary>Opens a database of LevelDB.</summary>
    public static LsmDatabase OpenLevelDb(string folder)
    {
        var name = File.ReadAllText(Path.Combine(folder, "CURRENT")).TrimEnd('\n');
        return name.StartsWith("MANIFEST-", StringComparison.Ordinal) && !name.Contains('/', StringComparison.Ordinal)
            ? new LsmDatabase(folder, name)
            : throw new UnreadableDataException($"{folder}/CURRENT names no manifest");
    }

    /// <inheritdoc/>
    public IDatastoreCursor Scan(ReadOnlySpan<byte> prefix)
    {
        var from = prefix.ToArray();
        return new MergingCursor([_memory.CreateCursor(from), .. _sources.Select(tables => new TableCursor(_folder, tables, from))], _deletions, from);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Files are open only while a cursor reads them.
    }

    /// <summary>Names the file in errors.</summary>
    private static T Read<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (UnreadableDataException e)
        {
            throw new UnreadableDataException($"{path}: {e.Message}", e);
        }
        catch (Exception e) when (e is FileNotFoundException or EndOfStreamException)
        {
            throw new UnreadableDataException($"{path} is missing or incomplete", e);
        }
    }

    /// <summary>Returns the value of a marker, a file whose name is <c>marker.name.number.value</c>; the highest number counts.</summary>
    private static string? ReadMarker(string folder, string name)
    {
        string? value = null;
        ulong last = 0;
        foreach (var path in Directory.EnumerateFiles(folder, $"marker.{name}.*"))
        {
            var parts = Path.GetFileName(path).Split('.', 4);
            if (parts.Length != 4 || !ulong.TryParse(parts[2], NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                throw new UnreadableDataException($"{path} has an unknown name");
            if (value is null || number > last)
                (value, last) = (parts[3], number);
        }

        return value;
    }

    private void AddLogs(Manifest manifest)
    {
        var logs = new SortedDictionary<ulong, string>();
        foreach (var path in Directory.EnumerateFiles(_folder, "*.log"))
        {
            if (!ulong.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                throw new UnreadableDataException($"{path} has an unknown name");
            if (number >= manifest.FirstLog || (number == manifest.PreviousLog && number > 0))
                logs.Add(number, path);
        }

        // It always exists: otherwise the last change of the manifest was lost, and the entries of the log are in a table that it does not name.
        if (logs.Count == 0 || (manifest.FirstLog > 0 && !logs.ContainsKey(manifest.FirstLog)))
            throw new UnreadableDataException($"{_folder} lacks the log {manifest.FirstLog:D6}");
        foreach (var (number, path) in logs)
        {
            Read(path, () =>
            {
                using var file = File.OpenRead(path);
                _memory.Add(new LogReader(file, number, mustBeComplete: number != logs.Keys.Last()), _deletions);
                return true;
            });
        }
    }

    private void AddTables(Manifest manifest)
    {
        foreach (var level in manifest.Tables.GroupBy(table => table.Level).OrderBy(level => level.Key))
        {
            var tables = level.OrderBy(table => table.Smallest, Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b))).ToList();
            foreach (var table in tables)
            {
                var path = TableCursor.GetPath(_folder, table.Number);
                Read(path, () =>
                {
                    if ((ulong)new FileInfo(path).Length != table.Size)
                        throw new UnreadableDataException("the table has another size than the manifest says");
                    using var opened = new Table(path);
                    _deletions.AddRange(opened.ReadRangeDeletions().Select(deletion => table.Sequence is { } all ? deletion with { Sequence = all } : deletion));
                    return true;
                });
            }

            if (level.Key == 0)
                _sources.AddRange(tables.Select(table => new List<TableDescription> { table }));
            else
                _sources.Add(tables);
        }
    }
}
