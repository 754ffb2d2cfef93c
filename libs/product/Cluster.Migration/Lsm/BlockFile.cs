using System.Buffers.Binary;
using System.IO.Compression;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Migration.Lsm;

/// <summary>Position of a block in its file, without the trailer.</summary>
internal readonly record struct BlockHandle(ulong Offset, ulong Length)
{
    public static BlockHandle Read(ref SpanReader reader) => new(reader.Varint(), reader.Varint());
}

/// <summary>A file of blocks, each followed by the kind of its compression and a checksum.</summary>
internal sealed class BlockFile : IDisposable
{
    private const int TrailerSize = 5;

    /// <summary>Far more than any block of v1.1.6: the largest value is a DAG node of about 1 MiB.</summary>
    private const int MaxBlockBytes = 256 << 20;

    private readonly SafeFileHandle _file;

    public BlockFile(string path)
    {
        _file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        Length = RandomAccess.GetLength(_file);
    }

    public long Length { get; }

    /// <summary>Reads bytes as they are.</summary>
    public byte[] ReadRaw(long offset, int count)
    {
        var bytes = new byte[count];
        for (var read = 0; read < count;)
        {
            var more = RandomAccess.Read(_file, bytes.AsSpan(read), offset + read);
            if (more == 0)
                throw new UnreadableDataException("a table is shorter than it was");
            read += more;
        }

        return bytes;
    }

    /// <summary>Reads a block, verifies its checksum and decompresses it.</summary>
    public byte[] Read(BlockHandle handle)
    {
        if (handle.Length > MaxBlockBytes || handle.Offset > (ulong)Length || handle.Length + TrailerSize > (ulong)Length - handle.Offset)
            throw new UnreadableDataException("a block lies outside its table");
        var bytes = ReadRaw((long)handle.Offset, (int)handle.Length + TrailerSize);
        var data = bytes.AsSpan(0, (int)handle.Length);
        if (Checksum.Compute(bytes.AsSpan(0, data.Length + 1)) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(data.Length + 1)))
            throw new UnreadableDataException($"the checksum of the block at {handle.Offset} is wrong: the table is damaged");
        return Decompress(bytes[data.Length], data);
    }

    public void Dispose() => _file.Dispose();

    internal static byte[] Decompress(byte kind, ReadOnlySpan<byte> data)
    {
        try
        {
            switch (kind)
            {
                case 0:
                    return data.ToArray();
                case 1:
                    CheckLength((ulong)Snappier.Snappy.GetUncompressedLength(data));
                    return Snappier.Snappy.DecompressToArray(data);
                case 7:
                    var reader = new SpanReader(data);
                    var length = reader.Varint();
                    CheckLength(length);
                    var result = new byte[length];
                    if (!ZstandardDecoder.TryDecompress(reader.Rest, result, out var written) || written != result.Length)
                        throw new UnreadableDataException("a block is damaged, or has another length than it says");
                    return result;
                default:
                    throw new UnreadableDataException($"a block has the unknown compression {kind}");
            }
        }
        catch (Exception e) when (e is not UnreadableDataException and not OutOfMemoryException)
        {
            throw new UnreadableDataException($"a block cannot be decompressed: {e.Message}", e);
        }
    }

    private static void CheckLength(ulong length)
    {
        if (length > MaxBlockBytes)
            throw new UnreadableDataException("a block is too long");
    }
}
