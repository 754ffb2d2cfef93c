using Ipld;

namespace Cluster.RestClient;

/// <summary>Collects blocks in a temporary file, from which a request can be sent several times. Not thread-safe.</summary>
internal sealed class CarSpool : IDisposable
{
    private const int BufferBytes = 64 << 10;

    private readonly MemoryStream _buffer = new();
    private FileStream? _file;
    private long _length;

    public int Count { get; private set; }

    /// <summary>The bytes of the blocks, without their CIDs.</summary>
    public long Bytes { get; private set; }

    public Cid LastCid { get; private set; }

    /// <exception cref="FullUploadException">The temporary file cannot be written.</exception>
    public async ValueTask AddAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        await CarWriter.WriteBlockAsync(_buffer, block.Cid, block.Data, cancellationToken);
        (Count, Bytes, LastCid) = (Count + 1, Bytes + block.Data.Length, block.Cid);
        if (_buffer.Length >= BufferBytes)
            WriteBuffer();
    }

    /// <summary>Reads the sections of the blocks from an offset, and returns 0 at their end.</summary>
    public int Read(long offset, Span<byte> target)
    {
        if (offset < _length)
            return RandomAccess.Read(_file!.SafeFileHandle, target[..(int)Math.Min(target.Length, _length - offset)], offset);
        var rest = _buffer.GetBuffer().AsSpan((int)(offset - _length)..(int)_buffer.Length);
        var count = Math.Min(rest.Length, target.Length);
        rest[..count].CopyTo(target);
        return count;
    }

    /// <summary>Forgets the blocks. The file is used again.</summary>
    public void Clear()
    {
        _buffer.SetLength(0);
        (_length, Count, Bytes) = (0, 0, 0);
    }

    public void Dispose()
    {
        _file?.Dispose();
        _buffer.Dispose();
    }

    /// <summary>Creates a private file that disappears even if the process is killed.</summary>
    private static FileStream CreateFile()
    {
        var (path, isWindows) = (Path.GetTempFileName(), OperatingSystem.IsWindows());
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
            RandomAccess.Write((_file ??= CreateFile()).SafeFileHandle, _buffer.GetBuffer().AsSpan(0, (int)_buffer.Length), _length);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var variable = OperatingSystem.IsWindows() ? "TMP" : "TMPDIR";
            throw new FullUploadException($"{Path.GetTempPath()} is missing, full or read-only. Set {variable} to another place.", error);
        }

        _length += _buffer.Length;
        _buffer.SetLength(0);
    }
}
