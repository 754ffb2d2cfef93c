using System.Buffers.Binary;
using System.Security.Cryptography;
using Cluster.Migration.Lsm;

namespace Cluster.Migration.Badger;

/// <summary>A table: blocks of entries, and an index of them.</summary>
internal sealed class BadgerTable : IDisposable
{
    private readonly BlockFile _file;
    private readonly BadgerTableDescription _description;
    private readonly BadgerValueLogs _logs;
    private readonly bool _isVersion3;
    private readonly List<(uint Offset, uint Length, byte[] FirstKey)> _blocks = [];

    public BadgerTable(string path, BadgerTableDescription description, BadgerValueLogs logs, bool isVersion3)
    {
        _description = description;
        _logs = logs;
        _isVersion3 = isVersion3;
        _file = new BlockFile(path);
        try
        {
            if (isVersion3)
                ReadIndex3();
            else
                ReadIndex1();
            if (_blocks.Count == 0)
                throw new UnreadableDataException("a table has no entries");
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    /// <summary>The smallest key, without its version.</summary>
    public byte[] Smallest => _blocks[0].FirstKey;

    /// <summary>Compares the file with the digest in the manifest, where there is one.</summary>
    public static void Verify(string path, BadgerTableDescription description)
    {
        if (description.Sha256 is not { Length: > 0 } expected)
            return;
        using var file = File.OpenRead(path);
        if (!SHA256.HashData(file).AsSpan().SequenceEqual(expected))
            throw new UnreadableDataException("the digest of the table is wrong: it is damaged");
    }

    /// <summary>Enumerates the blocks that can have a key or a later one.</summary>
    public IEnumerable<EntryCursor> ReadBlocks(byte[] from)
    {
        var first = Math.Max(0, _blocks.FindLastIndex(block => block.FirstKey.AsSpan().SequenceCompareTo(from) < 0));
        for (var i = first; i < _blocks.Count; i++)
        {
            var bytes = ReadBytes(_blocks[i].Offset, _blocks[i].Length);
            yield return _isVersion3 ? ReadBlock3(bytes) : new BadgerBlockCursor(_logs, bytes, 10);
        }
    }

    public void Dispose() => _file.Dispose();

    private static byte[] WithoutVersion(ReadOnlySpan<byte> key) =>
        key.Length >= 8 ? key[..^8].ToArray() : throw new UnreadableDataException("a table has an invalid key");

    private static uint TakeNumber(ref ReadOnlySpan<byte> end)
    {
        if (end.Length < 4)
            throw new UnreadableDataException("a table is too short");
        var number = BinaryPrimitives.ReadUInt32BigEndian(end[^4..]);
        end = end[..^4];
        return number;
    }

    private static ReadOnlySpan<byte> TakeBytes(ref ReadOnlySpan<byte> end, uint length)
    {
        if (length > end.Length)
            throw new UnreadableDataException("a table is too short");
        var taken = end[^(int)length..];
        end = end[..^(int)length];
        return taken;
    }

    /// <summary>Checks what precedes a checksum, and returns it. The checksum is a message with its algorithm and the sum.</summary>
    private static ReadOnlySpan<byte> CheckSum(ReadOnlySpan<byte> covered, ReadOnlySpan<byte> checksum)
    {
        ulong sum = 0;
        for (var reader = new SpanReader(checksum); !reader.IsAtEnd;)
        {
            if (reader.Varint() is var field && field != 2 << 3)
                throw new UnreadableDataException("a table has an unknown kind of checksum");
            sum = reader.Varint();
        }

        return Checksum.Crc32C(covered) == sum ? covered : throw new UnreadableDataException("a checksum of the table is wrong: it is damaged");
    }

    private byte[] ReadBytes(long offset, long length) => offset >= 0 && length >= 0 && length <= 256 << 20 && offset + length <= _file.Length
        ? _file.ReadRaw(offset, (int)length)
        : throw new UnreadableDataException("a block lies outside its table");

    /// <summary>The end of a table of version 1: ends of the blocks, their number, a filter, its length.</summary>
    private void ReadIndex1()
    {
        var filter = BinaryPrimitives.ReadUInt32BigEndian(ReadBytes(_file.Length - 4, 4));
        var end = _file.Length - 4 - filter;
        var count = BinaryPrimitives.ReadUInt32BigEndian(ReadBytes(end - 4, 4));
        var ends = ReadBytes(end - 4 - (4L * count), 4L * count);
        uint start = 0;
        for (var i = 0; i < count; i++)
        {
            var blockEnd = BinaryPrimitives.ReadUInt32BigEndian(ends.AsSpan(i * 4));
            if (blockEnd < start)
                throw new UnreadableDataException("the index of a table is not in order");
            var header = ReadBytes(start, 10);
            var key = ReadBytes(start + 10, BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(2)));
            _blocks.Add((start, blockEnd - start, WithoutVersion(key)));
            start = blockEnd;
        }
    }

    /// <summary>The end of a table of version 3: index, its length, checksum, its length. The index is a FlatBuffer.</summary>
    private void ReadIndex3()
    {
        var checksumLength = BinaryPrimitives.ReadUInt32BigEndian(ReadBytes(_file.Length - 4, 4));
        var end = _file.Length - 4 - checksumLength;
        var checksum = ReadBytes(end, checksumLength);
        var length = BinaryPrimitives.ReadUInt32BigEndian(ReadBytes(end - 4, 4));
        var index = ReadBytes(end - 4 - length, length);
        CheckSum(index, checksum);
        var buffer = new FlatBuffer(index);
        foreach (var block in buffer.GetTables(buffer.Root, 0))
            _blocks.Add((buffer.GetNumber(block, 1), buffer.GetNumber(block, 2), WithoutVersion(buffer.GetBytes(block, 0))));
    }

    /// <summary>Decompresses a block and checks it. Its end: places of the entries, their number, checksum, its length.</summary>
    private BadgerBlockCursor ReadBlock3(byte[] bytes)
    {
        ReadOnlySpan<byte> rest = _description.Compression switch
        {
            0 => bytes,
            1 => BlockFile.Decompress(1, bytes),
            _ => throw new UnreadableDataException($"a table has the unknown compression {_description.Compression}"),
        };
        var checksum = TakeBytes(ref rest, TakeNumber(ref rest));
        CheckSum(rest, checksum);
        var count = TakeNumber(ref rest);
        if (count > rest.Length / 4)
            throw new UnreadableDataException("a block has an invalid end");
        var places = rest[^((int)count * 4)..];
        var entries = new int[count];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = BinaryPrimitives.ReadInt32LittleEndian(places[(i * 4)..]);
        return new BadgerBlockCursor(_logs, rest[..^places.Length].ToArray(), 4, entries);
    }
}
