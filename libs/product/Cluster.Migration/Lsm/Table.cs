using System.Buffers.Binary;
using System.Text;

namespace Cluster.Migration.Lsm;

/// <summary>A sorted table: data blocks, an index of them in one or two levels, and special blocks.</summary>
internal sealed class Table : IDisposable
{
    private const int TwoLevelIndex = 2;

    private readonly BlockFile _file;
    private readonly Footer _footer;
    private readonly Dictionary<string, BlockHandle> _specialBlocks = new(StringComparer.Ordinal);
    private readonly bool _hasTwoLevels;

    /// <summary>Opens a table and checks that everything in it is known.</summary>
    public Table(string path)
    {
        _file = new BlockFile(path);
        try
        {
            var end = (int)Math.Min(_file.Length, Footer.MaxLength);
            _footer = Footer.Read(_file.ReadRaw(_file.Length - end, end));
            foreach (var (name, value) in ReadPairs(_footer.SpecialBlocks, TableFormat.Pebble6))
            {
                var reader = new SpanReader(value);
                _specialBlocks[name] = BlockHandle.Read(ref reader);
            }

            _hasTwoLevels = CheckProperties();
            if (_specialBlocks.ContainsKey("pebble.range_key") || _specialBlocks.ContainsKey("rocksdb.range_del"))
                throw new UnreadableDataException("a table has range keys, or deletions of an old format");
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    private bool HasColumns => _footer.Format >= TableFormat.Pebble5;

    public List<RangeDeletion> ReadRangeDeletions()
    {
        var deletions = new List<RangeDeletion>();
        if (!_specialBlocks.TryGetValue("rocksdb.range_del2", out var handle))
            return deletions;
        var data = _file.Read(handle);
        if (HasColumns)
            ReadRangeDeletions(data, deletions);
        else
            ReadRowRangeDeletions(data, deletions);
        return deletions;
    }

    /// <summary>Enumerates the entries from the block on that may contain a key.</summary>
    public IEnumerable<EntryCursor> ReadBlocks(byte[] from)
    {
        foreach (var handle in ReadIndex(_footer.Index, from))
        {
            if (!_hasTwoLevels)
            {
                yield return ReadData(handle);
                continue;
            }

            foreach (var inner in ReadIndex(handle, from))
                yield return ReadData(inner);
        }
    }

    public void Dispose() => _file.Dispose();

    /// <summary>Reads deletions of ranges. Neighbouring ranges share a key.</summary>
    internal static void ReadRangeDeletions(byte[] data, List<RangeDeletion> deletions)
    {
        var block = new ColumnBlock(data, customHeaderSize: 4);
        block.CheckColumns(5);
        var bounds = BinaryPrimitives.ReadUInt32LittleEndian(data);
        if (bounds > data.Length)
            throw new UnreadableDataException("a block of deletions has an invalid header");
        var keys = block.GetBytes(0, (int)bounds);
        var starts = block.GetNumbers(1, (int)bounds);
        var trailers = block.GetNumbers(2, block.Rows);
        for (var i = 0; i + 1 < bounds; i++)
        {
            var (first, end) = (starts[i], starts[i + 1]);
            if (first > end || end > (ulong)block.Rows)
                throw new UnreadableDataException("a block of deletions has an invalid order");
            for (var row = (int)first; row < (int)end; row++)
                deletions.Add(Create(keys[i], keys[i + 1], trailers[row]));
        }
    }

    private static void ReadRowRangeDeletions(byte[] data, List<RangeDeletion> deletions)
    {
        var rows = new RowBlockCursor(data, hasValuePrefix: false);
        while (rows.MoveNext())
            deletions.Add(Create(rows.Key, rows.Value, rows.Trailer));
    }

    private static RangeDeletion Create(ReadOnlySpan<byte> start, ReadOnlySpan<byte> end, ulong trailer) => (KeyKind)(byte)trailer == KeyKind.RangeDelete
        ? new RangeDeletion(start.ToArray(), end.ToArray(), trailer >> 8)
        : throw new UnreadableDataException("a deletion of a range has another kind");

    private EntryCursor ReadData(BlockHandle handle)
    {
        var data = _file.Read(handle);
        return HasColumns ? new ColumnBlockCursor(data) : new RowBlockCursor(data, hasValuePrefix: _footer.Format >= TableFormat.Pebble3);
    }

    /// <summary>Reads an index. Its keys are at least as large as every key of their block.</summary>
    private List<BlockHandle> ReadIndex(BlockHandle index, ReadOnlySpan<byte> from)
    {
        var handles = new List<BlockHandle>();
        var data = _file.Read(index);
        if (HasColumns)
        {
            var block = new ColumnBlock(data, customHeaderSize: 0);
            block.CheckColumns(4);
            var (keys, offsets, lengths) = (block.GetBytes(0, block.Rows), block.GetNumbers(1, block.Rows), block.GetNumbers(2, block.Rows));
            for (var i = 0; i < block.Rows; i++)
            {
                if (keys[i].SequenceCompareTo(from) >= 0)
                    handles.Add(new BlockHandle(offsets[i], lengths[i]));
            }

            return handles;
        }

        var rows = new RowBlockCursor(data, hasValuePrefix: false);
        while (rows.MoveNext())
        {
            var value = new SpanReader(rows.Value);
            if (rows.Key.SequenceCompareTo(from) >= 0)
                handles.Add(BlockHandle.Read(ref value));
        }

        return handles;
    }

    private bool CheckProperties()
    {
        if (_footer.Format == TableFormat.LevelDb)
            return false;
        if (!_specialBlocks.TryGetValue("rocksdb.properties", out var handle))
            throw new UnreadableDataException("a table has no properties");
        var properties = ReadPairs(handle, TableFormat.Pebble7);
        if (properties.TryGetValue("rocksdb.comparator", out var order) && !order.AsSpan().SequenceEqual("leveldb.BytewiseComparator"u8))
            throw new UnreadableDataException("the keys of a table have an unknown order");
        if (HasColumns
            && !(properties.TryGetValue("pebble.colblk.schema", out var schema) && schema.AsSpan().StartsWith("DefaultKeySchema(leveldb.BytewiseComparator,"u8)))
            throw new UnreadableDataException("the keys of a table have an unknown schema");
        return properties.TryGetValue("rocksdb.block.based.table.index.type", out var type) && type.Length > 0 && type[0] switch
        {
            0 => false,
            TwoLevelIndex => true,
            _ => throw new UnreadableDataException("a table has an unknown kind of index"),
        };
    }

    /// <summary>Reads a block of names and values, which has columns since some format.</summary>
    private Dictionary<string, byte[]> ReadPairs(BlockHandle handle, TableFormat columnsSince)
    {
        var pairs = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        var data = _file.Read(handle);
        if (_footer.Format >= columnsSince)
        {
            var block = new ColumnBlock(data, customHeaderSize: 0);
            block.CheckColumns(2);
            var (names, values) = (block.GetBytes(0, block.Rows), block.GetBytes(1, block.Rows));
            for (var i = 0; i < block.Rows; i++)
                pairs[Encoding.UTF8.GetString(names[i])] = values[i].ToArray();
            return pairs;
        }

        var rows = new RowBlock(data);
        while (rows.MoveNext())
            pairs[Encoding.UTF8.GetString(rows.Key)] = rows.Value.ToArray();
        return pairs;
    }
}
