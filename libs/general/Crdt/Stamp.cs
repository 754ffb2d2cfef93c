using System.Buffers.Binary;

namespace Crdt;

/// <summary>The number of a node among those of one writer, from 1. The default stands for a node without a stamp.</summary>
/// <param name="Writer">A random id that a replica uses until it is opened again, so that no copy of its store repeats a stamp.</param>
/// <param name="Counter">The number.</param>
public readonly record struct Stamp(Guid Writer, long Counter)
{
    internal const int WriterLength = 16;
    internal const int Length = WriterLength + sizeof(long);

    public bool IsDefined => Counter > 0;

    /// <summary>Reads a stamp. Other bytes give none, because older replicas merge the node whatever the field holds.</summary>
    internal static Stamp FromBytes(ReadOnlySpan<byte> bytes) =>
        bytes.Length == Length && BinaryPrimitives.ReadInt64BigEndian(bytes[WriterLength..]) is > 0 and var counter
            ? new(new Guid(bytes[..WriterLength]), counter)
            : default;

    internal void Write(Span<byte> destination)
    {
        Writer.TryWriteBytes(destination);
        BinaryPrimitives.WriteInt64BigEndian(destination[WriterLength..], Counter);
    }

    /// <summary>Returns the bytes; none for the default.</summary>
    internal byte[] ToBytes()
    {
        if (!IsDefined)
            return [];
        var bytes = new byte[Length];
        Write(bytes);
        return bytes;
    }
}
