using System.Buffers;
using Ipld;

namespace Libp2p.Wire;

/// <summary>Appends protobuf fields to a buffer, in the order of the calls.</summary>
public readonly ref struct ProtoWriter(IBufferWriter<byte> output)
{
    /// <summary>Writes a number.</summary>
    public void Varint(int field, ulong value) => ProtobufEncoder.Number(output, field, value);

    /// <summary>Writes a truth value.</summary>
    public void Bool(int field, bool value) => Varint(field, value ? 1u : 0u);

    /// <summary>Writes bytes or an embedded message.</summary>
    public void Bytes(int field, ReadOnlySpan<byte> value) => ProtobufEncoder.Bytes(output, field, value);

    /// <summary>Writes UTF-8 text.</summary>
    public void String(int field, string value) => ProtobufEncoder.Text(output, field, value);
}
