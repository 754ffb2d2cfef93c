namespace KuboRpc.Blocks;

/// <summary>
/// Sums the sizes of the blocks in a CAR file (version 1) that arrives in parts of any size, without keeping any of it. The sum of a
/// malformed file has no meaning. Not thread-safe.
/// </summary>
internal sealed class CarSizeCounter
{
    // A CID of version 0 is a bare multihash, which begins with the code of SHA-256.
    private const long BareMultihash = 0x12;

    private const int MaxVarintBits = 56;

    private Field _field = Field.HeaderLength;
    private long _value;
    private int _shift;

    // The unread bytes of the current section.
    private long _remaining;

    // All fields but the last are variable-length integers.
    private enum Field
    {
        HeaderLength,
        SectionLength,
        CidVersion,
        Codec,
        HashFunction,
        DigestLength,
        Rest,
    }

    /// <summary>The size of the blocks that have begun so far.</summary>
    public long Total { get; private set; }

    /// <summary>Reads the next part of the file.</summary>
    public void Add(ReadOnlySpan<byte> part)
    {
        while (!part.IsEmpty)
            part = part[(_field == Field.Rest ? Skip(part.Length) : ReadVarintByte(part[0]))..];
    }

    private int Skip(int available)
    {
        var skipped = (int)Math.Clamp(_remaining, 0, available);
        _remaining -= skipped;
        if (_remaining <= 0)
            _field = Field.SectionLength;
        return skipped;
    }

    private int ReadVarintByte(byte next)
    {
        _remaining--;
        if (_shift < MaxVarintBits)
            (_value, _shift) = (_value | ((long)(next & 0x7F) << _shift), _shift + 7);
        if (next >= 0x80)
            return 1;

        if (_field is Field.HeaderLength or Field.SectionLength)
            _remaining = _value;
        else if (_field == Field.DigestLength)
            Total += Math.Max(0, _remaining - _value);
        _field = _field switch
        {
            Field.HeaderLength => Field.Rest,
            Field.CidVersion when _value == BareMultihash => Field.DigestLength,
            _ => _field + 1,
        };
        (_value, _shift) = (0, 0);
        return 1;
    }
}
