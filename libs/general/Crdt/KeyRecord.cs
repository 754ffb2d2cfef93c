using System.Buffers;
using Ipld;

namespace Crdt;

/// <summary>
/// State of one key: its value with priority, and its entries. A few entries are stored in the record, so that most keys are one row. More
/// get a row each, so that a write costs the same however many there are. An addition that was merged and removed leaves no trace.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="row">The key of the record in it.</param>
internal sealed class KeyRecord(ICrdtTransaction store, byte[] row)
{
    private const byte Format = 2;
    private const int MaxInlineEntries = 4;

    private readonly List<KeyEntry> _inline = [];
    private long _rows;

    public byte[]? Value { get; set; }

    /// <summary>Priority of the value; 0 without one.</summary>
    public ulong Priority { get; set; }

    public long Count => _inline.Count + _rows;

    public IEnumerable<KeyEntry> Additions => GetEntries().Where(static entry => entry.Value is not null);

    /// <summary>Returns the record of a key; an empty one when nothing is known of it.</summary>
    public static KeyRecord Load(ICrdtTransaction store, string key) => Load(store, CrdtKeys.KeyRecord(key));

    public static KeyRecord Load(ICrdtTransaction store, byte[] row) =>
        store.TryGet(row, out var bytes) ? Parse(store, row, bytes) : new(store, row);

    public static KeyRecord Parse(ICrdtTransaction store, byte[] row, ReadOnlySpan<byte> bytes)
    {
        var record = new KeyRecord(store, row);
        if (bytes is not [Format, ..])
        {
            if (LegacyKeyRecord.Parse(bytes) is not { IsPlain: true } legacy)
                throw new CrdtFormatException("a stored key was not migrated");
            (record.Value, record.Priority) = (legacy.Value, legacy.Priority);
            record._inline.Add(new(new(legacy.Additions[0]), legacy.Priority, legacy.Value));
            return record;
        }

        for (var reader = CrdtProtobuf.Read(bytes[1..]); reader.Next();)
        {
            if (reader.Field == 1) record.Value = reader.Bytes.ToArray();
            else if (reader.Field == 2) record.Priority = reader.Number;
            else if (reader.Field == 3) record._inline.Add(KeyEntry.Parse(reader.Bytes, record));
            else if (reader.Field == 4) record._rows = (long)reader.Number;
        }
        return record;
    }

    /// <summary>Returns the entries in the order of their nodes. Those before <paramref name="from"/> may be left out.</summary>
    public IEnumerable<KeyEntry> GetEntries(BlockId from = default) => _rows == 0
        ? _inline
        : store.Scan(CrdtKeys.Entries(row), CrdtKeys.Entry(row, from)).Select(static each => KeyEntry.Parse(each.Value));

    public KeyEntry? Find(BlockId node)
    {
        if (_rows > 0) return store.TryGet(CrdtKeys.Entry(row, node), out var bytes) ? KeyEntry.Parse(bytes) : null;
        foreach (var entry in _inline)
            if (entry.Node.Id == node) return entry;
        return null;
    }

    /// <summary>Adds the entry of a node that has none.</summary>
    public void Add(KeyEntry entry)
    {
        var place = _inline.Count;
        while (place > 0 && _inline[place - 1].Node.Id > entry.Node.Id) place--;
        _inline.Insert(place, entry);
        if (_rows == 0 && _inline.Count <= MaxInlineEntries) return;
        foreach (var each in _inline) store.Put(CrdtKeys.Entry(row, each.Node.Id), each.Encode());
        _rows += _inline.Count;
        _inline.Clear();
    }

    /// <summary>Removes the entry of a node that has one.</summary>
    public void Remove(BlockId node)
    {
        if (_inline.RemoveAll(entry => entry.Node.Id == node) > 0) return;
        store.Delete(CrdtKeys.Entry(row, node));
        _rows--;
    }

    /// <summary>Takes a value if it has a higher priority, or the same and greater bytes.</summary>
    public void Offer(byte[] value, ulong priority)
    {
        if (Value is null || priority > Priority || (priority == Priority && value.AsSpan().SequenceCompareTo(Value) > 0))
            (Value, Priority) = (value, priority);
    }

    /// <summary>Selects the value anew after a removal.</summary>
    public void SelectValue()
    {
        (Value, Priority) = (null, 0);
        foreach (var addition in Additions) Offer(addition.Greatest ?? addition.Value!, addition.Priority);
    }

    public void Save()
    {
        if (Value is null && Count == 0)
        {
            store.Delete(row);
            return;
        }

        var output = new ArrayBufferWriter<byte>(80 + (Value?.Length ?? 0));
        output.Write([Format]);
        if (Value is not null) ProtobufEncoder.Bytes(output, 1, Value);
        ProtobufEncoder.Number(output, 2, Priority);
        foreach (var entry in _inline)
        {
            var isWinner = Value is not null && entry.Value is not null && entry.Priority == Priority && Value.SequenceEqual(entry.Value);
            ProtobufEncoder.Bytes(output, 3, entry.Encode(isWinner));
        }
        if (_rows > 0) ProtobufEncoder.Number(output, 4, (ulong)_rows);
        store.Put(row, output.WrittenSpan);
    }
}
