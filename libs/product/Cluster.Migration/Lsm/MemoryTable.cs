using System.Buffers;
using System.Buffers.Binary;

namespace Cluster.Migration.Lsm;

/// <summary>The entries of the write-ahead logs that are in no table yet.</summary>
internal sealed class MemoryTable
{
    private const int BatchHeader = 12;

    private readonly List<Entry> _entries = [];
    private bool _sorted = true;

    /// <summary>Adds the batches of a log.</summary>
    /// <param name="log">The log.</param>
    /// <param name="rangeDeletions">Receives the deletions of ranges.</param>
    public void Add(LogReader log, List<RangeDeletion> rangeDeletions)
    {
        var record = new ArrayBufferWriter<byte>();
        while (log.TryRead(record))
            AddBatch(record.WrittenSpan.ToArray(), rangeDeletions);
    }

    /// <summary>Adds a batch: a sequence number, the number of entries, and the entries, which are numbered consecutively.</summary>
    public void AddBatch(byte[] batch, List<RangeDeletion> rangeDeletions)
    {
        if (batch.Length < BatchHeader)
            throw new UnreadableDataException("a batch of the log is incomplete");
        var sequence = BinaryPrimitives.ReadUInt64LittleEndian(batch);
        var count = BinaryPrimitives.ReadUInt32LittleEndian(batch.AsSpan(8));
        var reader = new SpanReader(batch.AsSpan(BatchHeader));
        uint found = 0;
        while (!reader.IsAtEnd)
        {
            var kind = (KeyKind)reader.Byte();
            var key = reader.Bytes();
            var value = kind is KeyKind.Set or KeyKind.RangeDelete or KeyKind.DeleteSized ? reader.Bytes() : default;
            switch (kind)
            {
                case KeyKind.LogData:
                    continue; // has no sequence number and is not counted
                case KeyKind.RangeDelete:
                    rangeDeletions.Add(new RangeDeletion(key.ToArray(), value.ToArray(), sequence));
                    break;
                case KeyKind.Set or KeyKind.Delete or KeyKind.SingleDelete or KeyKind.DeleteSized:
                    var valueOffset = batch.Length - reader.Rest.Length - value.Length;
                    _entries.Add(new Entry(batch, valueOffset, value.Length, key.ToArray(), (sequence << 8) | (byte)kind));
                    break;
                default:
                    throw new UnreadableDataException($"the log has an entry of the unknown kind {(byte)kind}");
            }

            sequence++;
            found++;
        }

        if (found != count)
            throw new UnreadableDataException($"a batch of the log has {found} entries instead of {count}");
        _sorted = false;
    }

    /// <summary>Enumerates the entries from a key on.</summary>
    public EntryCursor CreateCursor(ReadOnlySpan<byte> from)
    {
        if (!_sorted)
            _entries.Sort(static (a, b) => a.Key.AsSpan().SequenceCompareTo(b.Key) is var order and not 0 ? order : b.Trailer.CompareTo(a.Trailer));
        _sorted = true;
        var (low, high) = (0, _entries.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_entries[middle].Key.AsSpan().SequenceCompareTo(from) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return new Cursor(_entries, low - 1);
    }

    private readonly record struct Entry(byte[] Batch, int ValueOffset, int ValueLength, byte[] Key, ulong Trailer);

    private sealed class Cursor(List<Entry> entries, int before) : EntryCursor
    {
        private int _at = before;

        public override ReadOnlySpan<byte> Key => entries[_at].Key;

        public override ulong Trailer => entries[_at].Trailer;

        public override ReadOnlySpan<byte> Value => entries[_at].Batch.AsSpan(entries[_at].ValueOffset, entries[_at].ValueLength);

        public override bool MoveNext() => ++_at < entries.Count;
    }
}
