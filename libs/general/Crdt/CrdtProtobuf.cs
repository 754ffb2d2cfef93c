using Ipld;

namespace Crdt;

/// <summary>Reads the protobuf of nodes, broadcasts and stored rows.</summary>
internal static class CrdtProtobuf
{
    /// <summary>Returns a cursor that throws <see cref="CrdtFormatException"/>.</summary>
    public static ProtobufCursor Read(ReadOnlySpan<byte> message) =>
        new(message, static reason => new CrdtFormatException($"a protobuf message is malformed: {reason}"));
}
