using Microsoft.Win32.SafeHandles;

namespace Cluster.Backup;

/// <summary>
/// A file in the cache that disappears when it is closed, even if the process is killed. A failed write throws a
/// <see cref="CacheException"/>, possibly at the next read because writes are buffered. Not thread-safe.
/// </summary>
internal sealed class ScratchFile : IDisposable
{
    private readonly string _folder;
    private readonly FileStream _file;
    private readonly SafeFileHandle _handle;
    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(64 << 10);
    private int _buffered;
    private long _written;

    public ScratchFile(string folder)
    {
        _folder = folder;
        var path = Path.Combine(folder, $"scratch-{Guid.NewGuid():N}");
        try
        {
            LocalFiles.CreatePrivateFolder(folder);
            _file = LocalFiles.CreatePrivate(path, OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None);
            _handle = _file.SafeFileHandle;
            if (!OperatingSystem.IsWindows())
                File.Delete(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CacheException(folder, error);
        }
    }

    public long Length => _written + _buffered;

    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > _buffer.Length - _buffered)
            Flush();
        if (bytes.TryCopyTo(_buffer.AsSpan(_buffered)))
            _buffered += bytes.Length;
        else
            Write(bytes);
    }

    /// <inheritdoc cref="LocalFiles.Read"/>
    public int Read(Span<byte> buffer, long offset)
    {
        Flush();
        return LocalFiles.Read(_handle, buffer, offset);
    }

    public void Dispose() => _file.Dispose();

    private void Flush()
    {
        if (_buffered > 0)
            Write(_buffer.AsSpan(0, _buffered));
        _buffered = 0;
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            RandomAccess.Write(_handle, bytes, _written);
            _written += bytes.Length;
        }
        catch (IOException error)
        {
            throw new CacheException(_folder, error);
        }
    }
}
