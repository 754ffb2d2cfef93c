using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Ipld;

/// <summary>
/// Walks the fields of a protobuf message without copying them, which Google.Protobuf cannot do. Call either <see cref="Next"/>, which
/// also reads the value, or <see cref="NextTag"/> followed by the method for the value's type.
/// </summary>
/// <param name="message">The message.</param>
/// <param name="createError">
/// Creates the exception for a malformed message. Without it, the cursor sets <see cref="Error"/> and behaves as if the message had ended.
/// </param>
public ref struct ProtobufCursor(ReadOnlySpan<byte> message, Func<string, Exception>? createError = null)
{
    public const int VarintType = 0;
    public const int Fixed64Type = 1;
    public const int BytesType = 2;
    public const int StartGroupType = 3;
    public const int EndGroupType = 4;
    public const int Fixed32Type = 5;

    private const string Truncated = "unexpected EOF";
    private const string UnmatchedGroup = "mismatching end group marker";
    private const string UnknownType = "cannot parse reserved wire type";
    private const int MaxField = 0x1fff_ffff;
    private const int MaxGroupDepth = 100;

    private readonly int _length = message.Length;
    private ReadOnlySpan<byte> _rest = message;

    /// <summary>Why the message is malformed, in the words of the Go decoder; null if it is not, as far as it was read.</summary>
    public string? Error { get; private set; }

    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>The number of bytes that were read.</summary>
    public readonly int Position => _length - _rest.Length;

    public int Field { get; private set; }

    public int WireType { get; private set; }

    /// <summary>The value that <see cref="Next"/> has read if it is a number; otherwise 0.</summary>
    public ulong Number { get; private set; }

    /// <summary>The value that <see cref="Next"/> has read if it is no number; otherwise empty.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    public readonly bool IsBytes => WireType == BytesType;

    public readonly string Text => Encoding.UTF8.GetString(Bytes);

    /// <summary>The field that <see cref="Next"/> has read, with its tag.</summary>
    public ReadOnlySpan<byte> RawField { get; private set; }

    /// <summary>Reads the next field, and returns false if there is none. A group counts as malformed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Next()
    {
        var rest = _rest;
        if (rest.IsEmpty)
            return false;

        // Most fields are a varint or bytes, with one byte each for the tag and for the value or length. A walk of a pinset reads millions.
        if (rest is not [>= 8 and < 0x80 and var tag, < 0x80 and var value, ..] || (tag & 5) != 0)
            return ReadField();
        var length = (tag & 2) == 0 ? 0 : value;
        if (length > rest.Length - 2)
            return ReadField();
        Field = tag >> 3;
        WireType = tag & 7;
        Number = (ulong)(value - length);
        Bytes = rest.Slice(2, length);
        RawField = rest[..(2 + length)];
        _rest = rest[(2 + length)..];
        return true;
    }

    /// <summary>Reads only the tag of the next field, and returns false if there is none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool NextTag()
    {
        if (_rest.IsEmpty)
            return false;
        var tag = ReadVarint();
        (Field, WireType) = ((int)(tag >> 3), (int)(tag & 7));
        return tag >> 3 is > 0 and <= MaxField || Fail("invalid field number");
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong ReadVarint()
    {
        var rest = _rest;
        if (rest is not [< 0x80 and var value, ..])
            return ReadLongVarint();
        _rest = rest[1..];
        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> ReadBytes() => Take(ReadVarint());

    public uint ReadFixed32() => BinaryPrimitives.TryReadUInt32LittleEndian(Take(4), out var value) ? value : 0;

    public ulong ReadFixed64() => BinaryPrimitives.TryReadUInt64LittleEndian(Take(8), out var value) ? value : 0;

    /// <summary>Passes over the value after a tag, which may be a group.</summary>
    public void Skip() => Skip(0);

    /// <summary>Declares the message malformed, unless it already is. Returns false.</summary>
    public bool Fail(string reason)
    {
        Error ??= reason;
        _rest = default;
        return createError is null ? false : throw createError(Error);
    }

    private bool ReadField()
    {
        var start = _rest;
        if (!NextTag())
            return false;
        Bytes = IsBytes ? ReadBytes() : default;
        Number = IsBytes ? 0 : ReadNumber();
        RawField = start[..^_rest.Length];
        return Error is null;
    }

    private ulong ReadNumber()
    {
        switch (WireType)
        {
            case VarintType:
                return ReadVarint();
            case Fixed64Type:
                return ReadFixed64();
            case Fixed32Type:
                return ReadFixed32();
            default:
                Fail(WireType == EndGroupType ? UnmatchedGroup : UnknownType);
                return 0;
        }
    }

    private void Skip(int depth)
    {
        if (IsBytes)
            ReadBytes();
        else if (WireType == StartGroupType && depth < MaxGroupDepth)
            SkipGroup(Field, depth);
        else
            ReadNumber();
    }

    private void SkipGroup(int field, int depth)
    {
        while (NextTag() || Fail(Truncated))
        {
            if (WireType == EndGroupType && Field == field)
                return;
            Skip(depth + 1);
        }
    }

    private ulong ReadLongVarint()
    {
        var rest = _rest;
        ulong value = 0;
        for (var i = 0; i < rest.Length; i++)
        {
            if (i == 9 && rest[i] > 1)
                break;
            value |= (ulong)(rest[i] & 0x7f) << (7 * i);
            if (rest[i] >= 0x80)
                continue;
            _rest = rest[(i + 1)..];
            return value;
        }

        Fail(rest.Length < 10 ? Truncated : "variable length integer overflow");
        return 0;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Take(ulong length)
    {
        var rest = _rest;
        if (length > (ulong)rest.Length)
        {
            Fail(Truncated);
            return default;
        }

        _rest = rest[(int)length..];
        return rest[..(int)length];
    }
}
