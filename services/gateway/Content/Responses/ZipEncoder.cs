using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;

namespace Cluster.Gateway.Content.Responses;

/// <summary>
/// Writes the ZIP format to a stream that cannot seek. The checksum of a file is known only after its bytes, and readers that go from front
/// to back accept that only for Deflate, which marks its own end. Files are therefore written as Deflate's uncompressed blocks, which
/// .NET's <c>ZipArchive</c> cannot do. Not thread-safe.
/// </summary>
internal sealed class ZipEncoder(Stream output)
{
    private const ushort Utf8Name = 1 << 11;
    private const ushort HasDescriptor = 1 << 3;
    private const ushort Deflate = 8;
    private const ushort BasicVersion = 20;
    private const ushort Zip64Version = 45;
    private const ushort MadeOnUnix = 3 << 8;
    private const ushort Zip64Tag = 1;
    private const uint FileAttributes = 0b1000_000_110_100_100u << 16;
    private const uint DirectoryAttributes = (0b0100_000_111_101_101u << 16) | 0x10;

    // The format has no times before 1980.
    private const long MinUnixSeconds = 315_532_800;

    // A place in a list that has just grown, and the header of a name.
    private const int BytesPerEntry = 104;

    private readonly List<Entry> _entries = [];
    private long _position;

    /// <summary>The memory of the index, which is kept until the archive ends.</summary>
    public long HeldBytes { get; private set; }

    public Task AddDirectoryAsync(string path, long? unixSeconds, CancellationToken cancellationToken) =>
        AddEmptyAsync(new(Encoding.UTF8.GetBytes(path + "/"), ToDosTime(unixSeconds), _position, Size: 0), cancellationToken);

    /// <summary>Adds a file, for which <paramref name="writeAsync"/> must write exactly <paramref name="size"/> bytes.</summary>
    public async Task AddFileAsync(
        string path, long? unixSeconds, long size, Func<Stream, Task> writeAsync, CancellationToken cancellationToken)
    {
        var entry = new Entry(Encoding.UTF8.GetBytes(path), ToDosTime(unixSeconds), _position, size);
        if (size == 0)
        {
            await AddEmptyAsync(entry, cancellationToken);
            return;
        }

        await WriteAsync(record => WriteLocalHeader(record, entry), cancellationToken);
        await using var blocks = new UncompressedBlocks(output, size);
        await writeAsync(blocks);
        _position += entry.PackedSize;
        AddToIndex(entry = entry with { Checksum = blocks.Complete() });
        await WriteAsync(record => WriteDescriptor(record, entry), cancellationToken);
    }

    /// <summary>Writes the index. An archive that has failed must not get one, because it would look complete.</summary>
    public async Task CompleteAsync(string comment, CancellationToken cancellationToken)
    {
        var start = _position;
        foreach (var entry in _entries)
            await WriteAsync(record => WriteIndexEntry(record, entry), cancellationToken);
        await WriteAsync(record => WriteEnd(record, _entries.Count, start, _position, Encoding.UTF8.GetBytes(comment)), cancellationToken);
    }

    private static uint ToDosTime(long? unixSeconds)
    {
        var time = unixSeconds is >= MinUnixSeconds and <= uint.MaxValue
            ? DateTimeOffset.FromUnixTimeSeconds(unixSeconds.Value)
            : DateTimeOffset.Now;
        return (uint)(((time.Year - 1980) << 25) | (time.Month << 21) | (time.Day << 16)
            | (time.Hour << 11) | (time.Minute << 5) | (time.Second / 2));
    }

    private static void WriteLocalHeader(BinaryWriter record, Entry entry)
    {
        record.Write(0x04034b50);
        WriteCommonFields(record, entry);

        // The sizes follow in the descriptor. The extra field announces that they have 64 bits there.
        record.Write(entry.IsLarge ? ulong.MaxValue : 0);
        record.Write((ushort)entry.Name.Length);
        record.Write((ushort)(entry.IsLarge ? 20 : 0));
        record.Write(entry.Name);
        if (entry.IsLarge)
            WriteZip64Field(record, 0, 0);
    }

    private static void WriteDescriptor(BinaryWriter record, Entry entry)
    {
        record.Write(0x08074b50);
        record.Write(entry.Checksum);
        foreach (var size in (ReadOnlySpan<long>)[entry.PackedSize, entry.Size])
        {
            if (entry.IsLarge)
                record.Write(size);
            else
                record.Write((uint)size);
        }
    }

    private static void WriteIndexEntry(BinaryWriter record, Entry entry)
    {
        record.Write(0x02014b50);
        record.Write((ushort)(MadeOnUnix | Zip64Version));
        WriteCommonFields(record, entry);
        record.Write(entry.NeedsZip64 ? uint.MaxValue : (uint)entry.PackedSize);
        record.Write(entry.NeedsZip64 ? uint.MaxValue : (uint)entry.Size);
        record.Write((ushort)entry.Name.Length);
        record.Write((ushort)(entry.NeedsZip64 ? 28 : 0));

        // The length of the comment, the number of the disk and the internal attributes.
        record.Write(stackalloc byte[6]);
        record.Write(entry.Name[^1] == '/' ? DirectoryAttributes : FileAttributes);
        record.Write(entry.NeedsZip64 ? uint.MaxValue : (uint)entry.Offset);
        record.Write(entry.Name);
        if (entry.NeedsZip64)
            WriteZip64Field(record, entry.Size, entry.PackedSize, entry.Offset);
    }

    private static void WriteCommonFields(BinaryWriter record, Entry entry)
    {
        record.Write(entry.NeedsZip64 ? Zip64Version : BasicVersion);
        record.Write((ushort)(entry.Size > 0 ? Utf8Name | HasDescriptor : Utf8Name));
        record.Write(entry.Size > 0 ? Deflate : (ushort)0);
        record.Write(entry.DosTime);
        record.Write(entry.Checksum);
    }

    private static void WriteZip64Field(BinaryWriter record, params ReadOnlySpan<long> values)
    {
        record.Write(Zip64Tag);
        record.Write((ushort)(values.Length * sizeof(long)));
        foreach (var value in values)
            record.Write(value);
    }

    private static void WriteEnd(BinaryWriter record, long count, long indexStart, long indexEnd, byte[] comment)
    {
        if (count >= ushort.MaxValue || indexEnd >= uint.MaxValue)
        {
            // The Zip64 form of the record, with its remaining length and two disk numbers.
            record.Write(0x06064b50);
            record.Write(44L);
            record.Write((ushort)(MadeOnUnix | Zip64Version));
            record.Write(Zip64Version);
            foreach (var value in (ReadOnlySpan<long>)[0, count, count, indexEnd - indexStart, indexStart])
                record.Write(value);

            // Its locator: the disk, the offset and the number of disks.
            record.Write(0x07064b50);
            record.Write(0);
            record.Write(indexEnd);
            record.Write(1);
        }

        record.Write(0x06054b50);
        record.Write(0);
        record.Write((ushort)Math.Min(count, ushort.MaxValue));
        record.Write((ushort)Math.Min(count, ushort.MaxValue));
        record.Write((uint)Math.Min(indexEnd - indexStart, uint.MaxValue));
        record.Write((uint)Math.Min(indexStart, uint.MaxValue));
        record.Write((ushort)comment.Length);
        record.Write(comment);
    }

    private Task AddEmptyAsync(Entry entry, CancellationToken cancellationToken)
    {
        AddToIndex(entry);
        return WriteAsync(record => WriteLocalHeader(record, entry), cancellationToken);
    }

    private void AddToIndex(Entry entry)
    {
        _entries.Add(entry);
        HeldBytes += BytesPerEntry + entry.Name.Length;
    }

    private async Task WriteAsync(Action<BinaryWriter> write, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        using var record = new BinaryWriter(bytes);
        write(record);
        _position += bytes.Length;
        await output.WriteAsync(bytes.GetBuffer().AsMemory(0, (int)bytes.Length), cancellationToken);
    }

    private readonly record struct Entry(byte[] Name, uint DosTime, long Offset, long Size, uint Checksum = 0)
    {
        public long PackedSize => UncompressedBlocks.GetLength(Size);

        // Java reads a descriptor with 64 bits only for a size above this one.
        public bool IsLarge => PackedSize > uint.MaxValue;

        public bool NeedsZip64 => PackedSize >= uint.MaxValue || Offset >= uint.MaxValue;
    }

    /// <summary>Cuts a known number of bytes into uncompressed Deflate blocks, and computes their checksum.</summary>
    private sealed class UncompressedBlocks(Stream output, long size) : Stream
    {
        private const int MaxBlockBytes = ushort.MaxValue;
        private const int HeaderBytes = 5;

        private readonly Crc32 _checksum = new();
        private readonly byte[] _header = new byte[HeaderBytes];
        private long _written;

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public static long GetLength(long bytes) => bytes + (HeaderBytes * ((bytes + MaxBlockBytes - 1) / MaxBlockBytes));

        /// <summary>Returns the checksum.</summary>
        public uint Complete() =>
            _written == size ? _checksum.GetCurrentHashAsUInt32() : throw new InvalidDataException("a file is not as long as it states");

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            _checksum.Append(buffer.Span);
            while (!buffer.IsEmpty)
            {
                var filled = (int)(_written % MaxBlockBytes);
                if (filled == 0)
                {
                    var blockBytes = (ushort)Math.Min(size - _written, MaxBlockBytes);
                    _header[0] = (byte)(_written + blockBytes == size ? 1 : 0);
                    BinaryPrimitives.WriteUInt16LittleEndian(_header.AsSpan(1), blockBytes);
                    BinaryPrimitives.WriteUInt16LittleEndian(_header.AsSpan(3), (ushort)~blockBytes);
                    await output.WriteAsync(_header, cancellationToken);
                }

                var length = Math.Min(buffer.Length, MaxBlockBytes - filled);
                await output.WriteAsync(buffer[..length], cancellationToken);
                _written += length;
                buffer = buffer[length..];
            }
        }

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
