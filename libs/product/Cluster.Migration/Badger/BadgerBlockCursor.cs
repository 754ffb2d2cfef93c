using System.Buffers.Binary;

namespace Cluster.Migration.Badger;

/// <summary>The entries of a block: lengths, the part of the key that the first key of the block does not have, and the value.</summary>
internal sealed class BadgerBlockCursor : BadgerCursor
{
    private readonly byte[] _data;
    private readonly int _headerSize;
    private readonly int[] _entries;
    private byte[] _first = [];
    private byte[] _key = [];
    private int _at = -1;
    private BadgerValue _value;

    /// <param name="logs">The value logs.</param>
    /// <param name="data">The block.</param>
    /// <param name="headerSize">10 for version 1, where entries have the length of their value, and 4 for version 3, where they have a list of places.</param>
    /// <param name="entries">Places of the entries in version 3.</param>
    public BadgerBlockCursor(BadgerValueLogs logs, byte[] data, int headerSize, int[]? entries = null)
        : base(logs)
    {
        _data = data;
        _headerSize = headerSize;
        _entries = entries ?? [];
    }

    protected override ReadOnlySpan<byte> FullKey => _key;

    protected override BadgerValue Stored => _value;

    public override bool MoveNext() => _headerSize == 4 ? MoveNext3() : MoveNext1();

    private bool MoveNext1()
    {
        _at = Math.Max(_at, 0);
        if (_at == _data.Length)
            return false;
        var reader = new SpanReader(_data.AsSpan(_at));
        var header = reader.Take(10);
        var (shared, own, valueLength) = (
            BinaryPrimitives.ReadUInt16BigEndian(header), BinaryPrimitives.ReadUInt16BigEndian(header[2..]), BinaryPrimitives.ReadUInt16BigEndian(header[4..]));

        // An entry without a key ends the block.
        if (shared == 0 && own == 0)
            return false;
        SetKey(shared, reader.Take(own));
        var start = _data.Length - reader.Rest.Length;
        reader.Take(valueLength);
        _value = BadgerValue.Read(_data.AsMemory(start, valueLength));
        _at = start + valueLength;
        return true;
    }

    private bool MoveNext3()
    {
        if (++_at >= _entries.Length)
            return false;
        var (start, end) = (_entries[_at], _at + 1 < _entries.Length ? _entries[_at + 1] : _data.Length);
        if (start < 0 || end < start || end > _data.Length)
            throw new UnreadableDataException("the entries of a block are not in order");
        var reader = new SpanReader(_data.AsSpan(start, end - start));
        var header = reader.Take(4);
        SetKey(BinaryPrimitives.ReadUInt16LittleEndian(header), reader.Take(BinaryPrimitives.ReadUInt16LittleEndian(header[2..])));
        _value = BadgerValue.Read(_data.AsMemory(end - reader.Rest.Length, reader.Rest.Length));
        return true;
    }

    private void SetKey(int shared, ReadOnlySpan<byte> own)
    {
        if (shared > _first.Length)
            throw new UnreadableDataException("a key shares more than the first one has");
        _key = [.. _first.AsSpan(0, shared), .. own];
        Check(_key);
        if (_first.Length == 0)
            _first = _key;
    }
}
