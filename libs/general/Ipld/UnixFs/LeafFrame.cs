using System.Buffers;

namespace Ipld;

/// <summary>The protobuf around the content of a leaf. It can be written around content that is in its place already.</summary>
internal readonly struct LeafFrame
{
    /// <summary>Bytes before the content at most: three tags, two lengths, the type.</summary>
    public const int MaxHead = 16;

    /// <summary>Bytes after the content at most: a tag and the size.</summary>
    public const int MaxTail = 16;

    private readonly UnixFsType _type;
    private readonly int _length;
    private readonly int _dataSize;

    public LeafFrame(UnixFsType type, int length)
    {
        _type = type;
        _length = length;
        _dataSize = ProtobufWriter.VarintSize((ulong)type) + (length == 0 ? 0 : ProtobufWriter.BytesSize(length)) + ProtobufWriter.VarintSize((ulong)length);
        BlockSize = ProtobufWriter.BytesSize(_dataSize);
        HeadSize = BlockSize - length - ProtobufWriter.VarintSize((ulong)length);
    }

    /// <summary>Size of the block.</summary>
    public int BlockSize { get; }

    /// <summary>Bytes before the content.</summary>
    public int HeadSize { get; }

    /// <summary>Returns the bytes of content in a leaf. More content always gives a longer block, so the answer is unique.</summary>
    public static int GetContentLength(int blockSize)
    {
        for (var length = Math.Max(0, blockSize - MaxHead - MaxTail); length < blockSize; length++)
        {
            if (new LeafFrame(UnixFsType.File, length).BlockSize == blockSize)
            {
                return length;
            }
        }

        throw new ImportException(FormattableString.Invariant($"no leaf has {blockSize} bytes"));
    }

    /// <summary>Writes before and after the content, which starts at <paramref name="start"/>.</summary>
    public void Write(Span<byte> buffer, int start)
    {
        var head = new ProtobufWriter(buffer[(start - HeadSize)..]);
        head.WriteBytesHeader(1, _dataSize);
        head.WriteVarint(1, (ulong)_type);
        if (_length > 0)
        {
            head.WriteBytesHeader(2, _length);
        }

        new ProtobufWriter(buffer[(start + _length)..]).WriteVarint(3, (ulong)_length);
    }
}

/// <summary>A buffer of <see cref="PieceBuffers"/>.</summary>
internal sealed class PooledMemory(byte[] buffer) : IMemoryOwner<byte>
{
    private byte[]? _buffer = buffer;

    public Memory<byte> Memory => _buffer ?? throw new ObjectDisposedException(nameof(PooledMemory));

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _buffer, null) is { } returned)
        {
            PieceBuffers.Return(returned);
        }
    }
}
