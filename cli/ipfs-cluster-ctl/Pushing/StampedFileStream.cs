using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Cluster.Ctl.Platform;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Pushing;

/// <summary>
/// Reads a local file, and returns its last bytes only if it still has the stamp with which it was opened. Every failure is an
/// <see cref="UnreadableFileException"/>. It reads synchronously, because a switch of threads costs more than reading a small file.
/// </summary>
internal sealed class StampedFileStream : Stream
{
    /// <summary>A large file is checked for changes while it is read, so that the push stops sending it early.</summary>
    private const long BytesBetweenChecks = 16 << 20;

    private readonly SafeFileHandle _file;
    private long _position;
    private long _checked;

    /// <exception cref="UnreadableFileException">The path cannot be opened, or is no longer a file.</exception>
    public StampedFileStream(string path)
    {
        _file = Open(path);
        var (stamp, error) = FileStamp.Read(_file);
        Stamp = stamp;
        if (error is null && stamp.Kind == FileKind.Regular)
            return;
        _file.Dispose();
        throw error is null ? UnreadableFileException.CreateChanged() : new(error);
    }

    public FileStamp Stamp { get; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => Stamp.Size;

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public override int Read(Span<byte> buffer)
    {
        if (_position == Stamp.Size || buffer.IsEmpty)
            return 0;
        int count;
        try
        {
            count = RandomAccess.Read(_file, buffer[..(int)Math.Min(buffer.Length, Stamp.Size - _position)], _position);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UnreadableFileException(FileError.FromException(error) with { IsMissing = false });
        }

        _position += count;
        if (count > 0 && _position < Stamp.Size && _position - _checked < BytesBetweenChecks)
            return count;
        _checked = _position;
        return count > 0 && FileStamp.Read(_file) == (Stamp, null) ? count : throw UnreadableFileException.CreateChanged();
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<int>(cancellationToken) : new(Read(buffer.Span));

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _file.Dispose();
        base.Dispose(disposing);
    }

    private static SafeFileHandle Open(string path)
    {
        if (!OperatingSystem.IsWindows())
            return CLibrary.OpenFile(path) ?? throw new UnreadableFileException(FileError.FromLastCall());
        try
        {
            return File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UnreadableFileException(FileError.FromException(error));
        }
    }
}
