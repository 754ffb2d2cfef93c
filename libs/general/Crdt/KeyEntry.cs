using System.Buffers;
using Ipld;

namespace Crdt;

/// <summary>A live addition of a key or, without a value, an early tombstone: one whose addition is not merged yet.</summary>
/// <param name="Node">The node of the addition.</param>
/// <param name="Priority">Its height.</param>
/// <param name="Value">The last value that the node gives the key.</param>
/// <param name="Greatest">A greater value that it gives the key before. go-ds-crdt selects that one after a removal.</param>
internal sealed record KeyEntry(NodeRef Node, ulong Priority = 0, byte[]? Value = null, byte[]? Greatest = null)
{
    /// <summary>Reads an entry. The record, if any, has the value of an entry that was written as its winner.</summary>
    public static KeyEntry Parse(ReadOnlySpan<byte> bytes, KeyRecord? record = null)
    {
        ReadOnlySpan<byte> node = default;
        (ulong priority, byte[]? value, byte[]? greatest) = (0, null, null);
        for (var reader = CrdtProtobuf.Read(bytes); reader.Next();)
        {
            if (reader.Field == 1)
                node = reader.Bytes;
            else if (reader.Field == 2)
                priority = reader.Number;
            else if (reader.Field == 3)
                value = reader.Bytes.ToArray();
            else if (reader.Field == 4)
                greatest = reader.Bytes.ToArray();
            else if (reader.Field == 5 && record is not null)
                (priority, value) = (record.Priority, record.Value);
            else
                throw new CrdtFormatException($"an entry has the unknown field {reader.Field}");
        }

        return new(NodeRef.Parse(node), priority, value, greatest);
    }

    /// <summary>Returns the addition after a further element of its node.</summary>
    public KeyEntry Append(byte[] value) =>
        new(Node, Priority, value, (Greatest ?? Value).AsSpan().SequenceCompareTo(value) > 0 ? Greatest ?? Value : null);

    public ReadOnlySpan<byte> Encode(bool isWinner = false)
    {
        var output = new ArrayBufferWriter<byte>(Node.Length + 24 + (isWinner ? 0 : Value?.Length ?? 0));
        ProtobufEncoder.Bytes(output, 1, Node.ToBytes());
        if (isWinner)
        {
            ProtobufEncoder.Number(output, 5, 1);
        }
        else if (Value is not null)
        {
            ProtobufEncoder.Number(output, 2, Priority);
            ProtobufEncoder.Bytes(output, 3, Value);
        }

        if (Greatest is not null)
            ProtobufEncoder.Bytes(output, 4, Greatest);
        return output.WrittenSpan;
    }
}
