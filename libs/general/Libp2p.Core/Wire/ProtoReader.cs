using Ipld;

namespace Libp2p.Wire;

/// <summary>Encoding of a protobuf field.</summary>
public enum WireType
{
    /// <summary>Base-128 number.</summary>
    Varint = 0,

    /// <summary>Eight bytes, little endian.</summary>
    Fixed64 = 1,

    /// <summary>Length, then that many bytes.</summary>
    Bytes = 2,

    /// <summary>Start of a group (obsolete).</summary>
    StartGroup = 3,

    /// <summary>End of a group (obsolete).</summary>
    EndGroup = 4,

    /// <summary>Four bytes, little endian.</summary>
    Fixed32 = 5,
}

/// <summary>
/// Walks the fields of a protobuf message without copying. After a fault every read returns nothing, <see cref="Next"/>
/// returns false and <see cref="Malformed"/> is set, so that a caller checks once, at the end.
/// </summary>
public ref struct ProtoReader(ReadOnlySpan<byte> message)
{
    private ProtobufCursor _cursor = new(message);

    /// <summary>Whether the bytes read so far are no protobuf message.</summary>
    public readonly bool Malformed => _cursor.Error is not null;

    /// <summary>Layout of the field that <see cref="Next"/> stopped at.</summary>
    public readonly WireType Wire => (WireType)_cursor.WireType;

    /// <summary>Steps to the next field; its value must then be read or skipped.</summary>
    /// <param name="field">Number of the field, from 1.</param>
    public bool Next(out int field)
    {
        var found = _cursor.NextTag() && Expect(Wire <= WireType.Fixed32);
        field = found ? _cursor.Field : 0;
        return found;
    }

    /// <summary>Value of a number; a field of another layout counts as malformed.</summary>
    public ulong Varint() => Expect(Wire == WireType.Varint) ? _cursor.ReadVarint() : 0;

    /// <summary>Content of a length-delimited field, inside the message's own memory.</summary>
    public ReadOnlySpan<byte> Bytes() => Expect(Wire == WireType.Bytes) ? _cursor.ReadBytes() : default;

    /// <summary>Passes over the value of the current field, whatever its layout.</summary>
    public void Skip() => _cursor.Skip();

    private bool Expect(bool hasLayout) => hasLayout || _cursor.Fail("a field has the wrong wire type");
}
