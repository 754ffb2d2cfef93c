using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>
/// Reads a file, and fails if its size or its modification time has changed since it was opened. The last bytes are returned only after
/// that comparison, so no upload of a mixture of two versions can complete. A file that is replaced by a rename stays readable as it was.
/// </summary>
internal sealed class UnchangedFileStream(FileStream file, Func<Exception> createError) : ObservingStream(file)
{
    /// <summary>A large upload should fail early, but each comparison can be a round trip on a network drive.</summary>
    private const long BytesBetweenChecks = 16 << 20;

    private readonly (long Length, DateTime Time) _opened = ReadState(file);
    private readonly FileStream _file = file;
    private long _read;
    private long _checked;

    /// <summary>Reads in the caller's thread. Handing each read to another thread costs more than reading a small file.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var read = _file.Read(buffer.Span);
        OnRead(buffer.Span[..read]);
        return new(read);
    }

    protected override void OnRead(ReadOnlySpan<byte> data)
    {
        _read += data.Length;
        if (!data.IsEmpty && _read < _opened.Length && _read - _checked < BytesBetweenChecks)
            return;
        _checked = _read;
        if (ReadState(_file) != _opened)
            throw createError();
    }

    private static (long Length, DateTime Time) ReadState(FileStream open) => (open.Length, File.GetLastWriteTimeUtc(open.SafeFileHandle));
}
