namespace Cluster.Migration;

/// <summary>Reads the parts of a byte sequence; every length is checked.</summary>
internal ref struct SpanReader(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    public readonly bool IsAtEnd => Rest.IsEmpty;

    public byte Byte() => Take(1)[0];

    public ulong Varint()
    {
        ulong value = 0;
        for (var shift = 0; shift < 70; shift += 7)
        {
            var next = Byte();
            if (shift == 63 && next > 1)
                break;
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
                return value;
        }

        throw new UnreadableDataException("a number is longer than 64 bits");
    }

    public ReadOnlySpan<byte> Take(ulong count)
    {
        if (count > (ulong)Rest.Length)
            throw new UnreadableDataException("data ends in the middle of an entry");
        var taken = Rest[..(int)count];
        Rest = Rest[(int)count..];
        return taken;
    }

    /// <summary>Reads a length and as many bytes.</summary>
    public ReadOnlySpan<byte> Bytes() => Take(Varint());
}
