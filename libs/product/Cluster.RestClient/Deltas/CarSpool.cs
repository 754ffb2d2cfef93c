using Ipld;

namespace Cluster.RestClient;

/// <summary>Collects blocks, so that a request can be sent several times. Only many need a temporary file. Not thread-safe.</summary>
internal sealed class CarSpool : IDisposable
{
    private const int BufferBytes = 64 << 20;
    private const int MaxLengthBytes = 10;

    // The system provides only those pages of the array that are written.
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(BufferBytes);
    private int _buffered;
    private FileStream? _file;
    private long _length;

    public int Count { get; private set; }

    /// <summary>The bytes of the blocks, without their CIDs.</summary>
    public long Bytes { get; private set; }

    public Cid LastCid { get; private set; }

    /// <summary>The offset of the first section that no piece has delivered yet.</summary>
    public long Delivered { get; set; }

    /// <summary>The bytes of the sections from <see cref="Delivered"/> on.</summary>
    public long Remaining => _length + _buffered - Delivered;

    /// <exception cref="FullUploadException">The temporary file cannot be written.</exception>
    public async ValueTask AddAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        if (_buffered + MaxLengthBytes + block.Cid.Bytes.Length + block.Data.Length > BufferBytes)
            WriteBuffer();
        using var free = new MemoryStream(_buffer, _buffered, BufferBytes - _buffered);
        await CarWriter.WriteBlockAsync(free, block.Cid, block.Data, cancellationToken);
        _buffered += (int)free.Position;
        Count = Count + 1;
        Bytes = Bytes + block.Data.Length;
        LastCid = block.Cid;
    }

    /// <summary>Reads the sections of the blocks from an offset, and returns 0 at their end.</summary>
    public int Read(long offset, Span<byte> target)
    {
        if (offset < _length)
            return RandomAccess.Read(_file!.SafeFileHandle, target[..(int)Math.Min(target.Length, _length - offset)], offset);
        var rest = _buffer.AsSpan((int)(offset - _length).._buffered);
        var count = Math.Min(rest.Length, target.Length);
        rest[..count].CopyTo(target);
        return count;
    }

    /// <summary>Returns the end of the section that begins at an offset, which is that offset itself after the last section.</summary>
    public long FindSectionEnd(long offset)
    {
        Span<byte> start = stackalloc byte[MaxLengthBytes];
        var count = Read(offset, start);
        return Varint.TryRead(start[..count], out var length, out var prefix, out _) ? offset + prefix + (long)length : offset;
    }

    /// <summary>Forgets the blocks. The file is used again.</summary>
    public void Clear()
    {
        _buffered = 0;
        _length = 0;
        Count = 0;
        Bytes = 0;
        Delivered = 0;
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>Creates a private file that disappears even if the process is killed.</summary>
    private static FileStream CreateFile()
    {
        var path = Path.GetTempFileName();
        var isWindows = OperatingSystem.IsWindows();
        var options = isWindows ? FileOptions.DeleteOnClose : FileOptions.None;
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None, bufferSize: 0, options);
        if (!isWindows)
            File.Delete(path);
        return file;
    }

    private void WriteBuffer()
    {
        try
        {
            RandomAccess.Write((_file ??= CreateFile()).SafeFileHandle, _buffer.AsSpan(0, _buffered), _length);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var variable = OperatingSystem.IsWindows() ? "TMP" : "TMPDIR";
            throw new FullUploadException($"{Path.GetTempPath()} is missing, full or read-only. Set {variable} to another place.", error);
        }

        _length += _buffered;
        _buffered = 0;
    }
}
