using System.Buffers;
using System.Text;

namespace Cluster.Migration.Lsm;

/// <summary>A table of the database.</summary>
/// <param name="Level">Tables of level 0 may overlap, those of another level do not.</param>
/// <param name="Number">Number in the file name.</param>
/// <param name="Size">Size of the file in bytes.</param>
/// <param name="Smallest">Smallest key.</param>
/// <param name="Largest">Largest key.</param>
/// <param name="Sequence">Sequence number of all entries, if the table was added as a whole.</param>
internal sealed record TableDescription(int Level, ulong Number, ulong Size, byte[] Smallest, byte[] Largest, ulong? Sequence);

/// <summary>The manifest of LevelDB and Pebble: a list of edits that results in the tables and logs of the database.</summary>
internal sealed class Manifest
{
    private const string BytewiseComparator = "leveldb.BytewiseComparator";

    private readonly Dictionary<(int Level, ulong Number), TableDescription> _tables = [];

    public IReadOnlyCollection<TableDescription> Tables => _tables.Values;

    /// <summary>Logs with a lower number are completely in tables, except for <see cref="PreviousLog"/>.</summary>
    public ulong FirstLog { get; private set; }

    /// <summary>A further log of old LevelDB versions; 0 if there is none.</summary>
    public ulong PreviousLog { get; private set; }

    public static Manifest Read(Stream input)
    {
        var manifest = new Manifest();
        var log = new LogReader(input, 0, mustBeComplete: false);
        var record = new ArrayBufferWriter<byte>();
        var any = false;
        while (log.TryRead(record))
        {
            manifest.Apply(record.WrittenSpan);
            any = true;
        }

        return any ? manifest : throw new UnreadableDataException("the manifest is empty");
    }

    /// <summary>Applies an edit.</summary>
    public void Apply(ReadOnlySpan<byte> edit)
    {
        // A table that moves to another level is deleted and added in one edit, in any order.
        var deleted = new List<(int, ulong)>();
        var added = new List<TableDescription>();
        var reader = new SpanReader(edit);
        while (!reader.IsAtEnd)
        {
            var tag = reader.Varint();
            switch (tag)
            {
                case 1:
                    var comparer = Encoding.UTF8.GetString(reader.Bytes());
                    if (comparer != BytewiseComparator)
                        throw new UnreadableDataException($"the keys have the unknown order '{comparer}'");
                    break;
                case 2:
                    FirstLog = reader.Varint();
                    break;
                case 3 or 4: // next file number, last sequence number
                    reader.Varint();
                    break;
                case 5: // where a compaction continues
                    reader.Varint();
                    reader.Bytes();
                    break;
                case 6:
                    deleted.Add((Level(reader.Varint()), reader.Varint()));
                    break;
                case 7 or 100 or 102 or 103 or 104:
                    added.Add(ReadTable(ref reader, tag));
                    break;
                case 9:
                    PreviousLog = reader.Varint();
                    break;
                default:
                    throw new UnreadableDataException($"the manifest has an entry of the unknown kind {tag}");
            }
        }

        foreach (var key in deleted)
        {
            if (!_tables.Remove(key))
                throw new UnreadableDataException("the manifest deletes a table that does not exist");
        }

        // The first edit of a reopened LevelDB lists all tables, and then once more the one that it has made of the recovered log.
        foreach (var table in added.DistinctBy(static table => (table.Level, table.Number, table.Size)))
        {
            if (!_tables.TryAdd((table.Level, table.Number), table))
                throw new UnreadableDataException("the manifest adds a table twice");
        }
    }

    private static int Level(ulong level) => level < 64 ? (int)level : throw new UnreadableDataException("the manifest has an invalid level");

    private static TableDescription ReadTable(ref SpanReader reader, ulong tag)
    {
        if (tag == 104)
            throw new UnreadableDataException("a table has range keys");
        var level = Level(reader.Varint());
        var number = reader.Varint();
        if (tag == 102)
            reader.Varint();
        var size = reader.Varint();
        var (smallest, largest) = (UserKey(reader.Bytes()), UserKey(reader.Bytes()));
        ulong? sequence = null;
        if (tag != 7)
        {
            var (first, last) = (reader.Varint(), reader.Varint());
            if (first == last && first > 0)
                sequence = first;
        }

        if (tag == 103)
            CheckDetails(ref reader);
        return new TableDescription(level, number, size, smallest, largest, sequence);
    }

    /// <summary>Reads the optional details of a table. Those from 64 on change what it contains.</summary>
    private static void CheckDetails(ref SpanReader reader)
    {
        while (reader.Varint() is var tag and not 1)
        {
            if (tag >= 64)
                throw new UnreadableDataException(tag == 69 ? "values are in separate files" : $"a table has the unknown property {tag}");
            reader.Bytes();
        }
    }

    private static byte[] UserKey(ReadOnlySpan<byte> key) =>
        key.Length >= 8 ? key[..^8].ToArray() : throw new UnreadableDataException("the manifest has an invalid key");
}
