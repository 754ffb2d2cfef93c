namespace Cluster.Migration.Lsm;

/// <summary>The entries of a table in a <see cref="ColumnBlock"/>, whose keys are split into a compressed and an uncompressed part.</summary>
internal sealed class ColumnBlockCursor : EntryCursor
{
    private readonly int _rows;
    private readonly ColumnBlock.PrefixedSlices _prefixes;
    private readonly ColumnBlock.Slices _suffixes;
    private readonly ColumnBlock.Numbers _trailers;
    private readonly ColumnBlock.Slices _values;
    private readonly ColumnBlock.Bits _isExternal;
    private byte[] _key = new byte[128];
    private int _prefixLength;
    private int _keyLength;
    private int _row = -1;

    public ColumnBlockCursor(byte[] data)
    {
        var block = new ColumnBlock(data, customHeaderSize: 4);
        block.CheckColumns(7);
        _rows = block.Rows;
        _prefixes = block.GetPrefixedBytes(0, _rows);
        _suffixes = block.GetBytes(1, _rows);
        _trailers = block.GetNumbers(2, _rows);
        _values = block.GetBytes(4, _rows);
        _isExternal = block.GetBits(5, _rows);
    }

    public override ReadOnlySpan<byte> Key => _key.AsSpan(0, _keyLength);

    public override ulong Trailer => _trailers[_row];

    public override ReadOnlySpan<byte> Value =>
        _isExternal[_row] ? throw new UnreadableDataException("a value is outside its entry") : _values[_row];

    public override bool MoveNext()
    {
        if (++_row >= _rows)
            return false;
        var rest = _prefixes.Rest(_row);
        if (_prefixes.BeginsBundle(_row) || !rest.IsEmpty)
        {
            _prefixLength = 0;
            Append(ref _prefixLength, _prefixes.Prefix);
            Append(ref _prefixLength, _prefixes.BundlePrefix(_row));
            Append(ref _prefixLength, rest);
        }

        _keyLength = _prefixLength;
        Append(ref _keyLength, _suffixes[_row]);
        return true;
    }

    private void Append(ref int length, ReadOnlySpan<byte> bytes)
    {
        if (length + bytes.Length > _key.Length)
            Array.Resize(ref _key, (length + bytes.Length) * 2);
        bytes.CopyTo(_key.AsSpan(length));
        length += bytes.Length;
    }
}
