using System.Buffers.Binary;

namespace Cluster.Migration.Lsm;

/// <summary>A block of LevelDB's format: entries one after the other, each key without the part that it shares with the previous one.</summary>
internal sealed class RowBlock
{
    private readonly byte[] _data;
    private readonly int _end;
    private byte[] _key = new byte[128];
    private int _keyLength;
    private int _next;
    private int _value;
    private int _valueLength;

    public RowBlock(byte[] data)
    {
        _data = data;
        var restarts = data.Length >= 4 ? BinaryPrimitives.ReadUInt32LittleEndian(data.AsSpan(data.Length - 4)) : 0;
        if (restarts == 0 || restarts > (data.Length - 4) / 4)
            throw new UnreadableDataException("a block has an invalid end");
        _end = data.Length - 4 - ((int)restarts * 4);
    }

    public ReadOnlySpan<byte> Key => _key.AsSpan(0, _keyLength);

    public ReadOnlySpan<byte> Value => _data.AsSpan(_value, _valueLength);

    public bool MoveNext()
    {
        if (_next >= _end)
            return false;
        var reader = new SpanReader(_data.AsSpan(_next, _end - _next));
        var (shared, unshared, valueLength) = (reader.Varint(), reader.Varint(), reader.Varint());
        if (shared > (ulong)_keyLength)
            throw new UnreadableDataException("a key shares more than its predecessor has");
        var rest = reader.Take(unshared);
        var length = (int)shared + rest.Length;
        if (length > _key.Length)
            Array.Resize(ref _key, length * 2);
        rest.CopyTo(_key.AsSpan((int)shared));
        _keyLength = length;
        _value = _end - reader.Rest.Length;
        _valueLength = reader.Take(valueLength).Length;
        _next = _value + _valueLength;
        return true;
    }
}

/// <summary>The entries of a table in a <see cref="RowBlock"/>.</summary>
/// <param name="data">The block.</param>
/// <param name="hasValuePrefix">Whether values begin with a byte that says where the rest is.</param>
internal sealed class RowBlockCursor(byte[] data, bool hasValuePrefix) : EntryCursor
{
    private const ulong ObsoleteBit = 64;

    private readonly RowBlock _rows = new(data);

    public override ReadOnlySpan<byte> Key => _rows.Key[..^8];

    public override ulong Trailer => BinaryPrimitives.ReadUInt64LittleEndian(_rows.Key[^8..]) & ~ObsoleteBit;

    public override ReadOnlySpan<byte> Value
    {
        get
        {
            var value = _rows.Value;
            if (!hasValuePrefix || (KeyKind)(byte)Trailer != KeyKind.Set)
                return value;
            return value.Length > 0 && (value[0] & 0xc0) == 0 ? value[1..] : throw new UnreadableDataException("a value is outside its entry");
        }
    }

    public override bool MoveNext()
    {
        if (!_rows.MoveNext())
            return false;
        return _rows.Key.Length >= 8 ? true : throw new UnreadableDataException("a table has an invalid key");
    }
}
