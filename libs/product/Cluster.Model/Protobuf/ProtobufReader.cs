using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Cluster.Model;

/// <summary>Walks the fields of a protobuf message without copying them.</summary>
/// <param name="message">The message.</param>
/// <param name="name">Name of the message in the exception if it is malformed.</param>
public ref struct ProtobufReader(ReadOnlySpan<byte> message, string name = "a message between services")
{
    private const int MaxField = 0x1fff_ffff;

    private readonly int _length = message.Length;
    private ReadOnlySpan<byte> _rest = message;

    /// <summary>Number of the field.</summary>
    public int Field { get; private set; }

    /// <summary>Type on the wire: 0 varint, 1 eight bytes, 2 bytes with their length, 5 four bytes.</summary>
    public int WireType { get; private set; }

    /// <summary>The value of a number.</summary>
    public ulong Number { get; private set; }

    /// <summary>The value of a signed number.</summary>
    public readonly int Signed => (int)(uint)(Number >> 1) ^ -(int)(Number & 1);

    /// <summary>The value of a field that is no number.</summary>
    public ReadOnlySpan<byte> Content { get; private set; }

    /// <summary>Offset of <see cref="Content"/> in the message.</summary>
    public readonly int ContentStart => _length - _rest.Length - Content.Length;

    /// <summary>The field with its tag, to be copied as it is.</summary>
    public ReadOnlySpan<byte> RawField { get; private set; }

    /// <summary>Goes to the next field; returns false after the last one.</summary>
    /// <exception cref="FormatException">The message is malformed.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Next()
    {
        var rest = _rest;
        if (rest.IsEmpty)
            return false;

        // Most fields are a varint or bytes, with one byte each for the tag and for the value or length. A walk of the pinset reads millions.
        if (rest is not [>= 8 and < 0x80 and var tag, < 0x80 and var value, ..] || (tag & 5) != 0)
            return ReadField();
        var length = (tag & 2) == 0 ? 0 : value;
        if (length > rest.Length - 2)
            return ReadField();
        Field = tag >> 3;
        WireType = tag & 7;
        Number = (ulong)(value - length);
        Content = rest.Slice(2, length);
        RawField = rest[..(2 + length)];
        _rest = rest[(2 + length)..];
        return true;
    }

    private bool ReadField()
    {
        var start = _rest;
        var tag = TakeVarint();
        if (tag >> 3 is 0 or > MaxField)
            throw Malformed();
        Field = (int)(tag >> 3);
        WireType = (int)(tag & 7);
        Content = default;
        Number = 0;
        switch (WireType)
        {
            case 0:
                Number = TakeVarint();
                break;
            case 1:
                Number = BinaryPrimitives.ReadUInt64LittleEndian(Take(8));
                break;
            case 2:
                Content = Take(TakeVarint());
                break;
            case 5:
                Number = BinaryPrimitives.ReadUInt32LittleEndian(Take(4));
                break;
            default:
                throw Malformed();
        }

        RawField = start[..(start.Length - _rest.Length)];
        return true;
    }

    private ReadOnlySpan<byte> Take(ulong length)
    {
        if (length > (ulong)_rest.Length)
            throw Malformed();
        var taken = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return taken;
    }

    private ulong TakeVarint()
    {
        ulong value = 0;
        for (var i = 0; i < 10 && i < _rest.Length; i++)
        {
            var octet = _rest[i];
            if (i == 9 && octet > 1)
                break;
            value |= (ulong)(octet & 0x7f) << (7 * i);
            if (octet >= 0x80)
                continue;
            _rest = _rest[(i + 1)..];
            return value;
        }

        throw Malformed();
    }

    private readonly FormatException Malformed() => new($"{name} is malformed");
}
