using System.Runtime.CompilerServices;
using Ipld;

namespace Cluster.Model;

/// <summary>Walks the fields of a protobuf message without copying them.</summary>
/// <param name="message">The message.</param>
/// <param name="name">Name of the message in the exception if it is malformed.</param>
public ref struct ProtobufReader(ReadOnlySpan<byte> message, string name = "a message between services")
{
    private ProtobufCursor _cursor = new(message);

    /// <summary>Number of the field.</summary>
    public readonly int Field => _cursor.Field;

    /// <summary>Type on the wire: 0 varint, 1 eight bytes, 2 bytes with their length, 5 four bytes.</summary>
    public readonly int WireType => _cursor.WireType;

    /// <summary>The value of a number.</summary>
    public readonly ulong Number => _cursor.Number;

    /// <summary>The value of a signed number.</summary>
    public readonly int Signed => (int)(uint)(Number >> 1) ^ -(int)(Number & 1);

    /// <summary>The value of a field that is no number.</summary>
    public readonly ReadOnlySpan<byte> Content => _cursor.Bytes;

    /// <summary>Offset of <see cref="Content"/> in the message.</summary>
    public readonly int ContentStart => _cursor.Position - Content.Length;

    /// <summary>The field with its tag, to be copied as it is.</summary>
    public readonly ReadOnlySpan<byte> RawField => _cursor.RawField;

    /// <summary>Goes to the next field; returns false after the last one.</summary>
    /// <exception cref="FormatException">The message is malformed.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Next() => _cursor.Next() || (_cursor.Error is not null && ThrowMalformed());

    private readonly bool ThrowMalformed() => throw new FormatException($"{name} is malformed");
}
