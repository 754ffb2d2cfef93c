namespace Ipld;

/// <summary>Thrown when a block cannot be decoded; the message is that of the Go decoder.</summary>
public sealed class IpldDecodeException : FormatException
{
    /// <summary>With the message.</summary>
    public IpldDecodeException(string message)
        : base(message)
    {
    }

    /// <summary>Without a message.</summary>
    public IpldDecodeException()
    {
    }

    /// <summary>With an inner cause.</summary>
    public IpldDecodeException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}

/// <summary>Reads the protobuf of blocks.</summary>
internal static class BlockProtobuf
{
    /// <summary>Returns a cursor that throws <see cref="IpldDecodeException"/>.</summary>
    public static ProtobufCursor Read(ReadOnlySpan<byte> message) => new(message, static reason => new IpldDecodeException(reason));
}

/// <summary>Appends protobuf fields to a span; sizes are computed before, so that one exact buffer does.</summary>
internal ref struct ProtobufWriter(Span<byte> destination)
{
    private readonly Span<byte> _destination = destination;

    public int Position { get; private set; }

    public static int BytesSize(int length) => ProtobufEncoder.SizeOfBytes(length);

    public static int VarintSize(ulong value) => ProtobufEncoder.SizeOfNumber(1, value);

    public void WriteBytesHeader(int field, int length) => Position += ProtobufEncoder.Begin(_destination[Position..], field, length);

    public void WriteBytes(int field, ReadOnlySpan<byte> bytes)
    {
        WriteBytesHeader(field, bytes.Length);
        bytes.CopyTo(_destination[Position..]);
        Position += bytes.Length;
    }

    public void WriteVarint(int field, ulong value) => Position += ProtobufEncoder.Number(_destination[Position..], field, value);
}
