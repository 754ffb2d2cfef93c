using Cluster.Ctl.Mirroring;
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

    private readonly (long Length, FileTime Time) _opened = ReadState(file);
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

        // The read that finds the end of the file brings no bytes that the last comparison has not covered.
        var isDue = _read >= _opened.Length ? _read > _checked : data.IsEmpty || _read - _checked >= BytesBetweenChecks;
        if (!isDue)
            return;
        _checked = _read;
        if (ReadState(_file) != _opened)
            throw createError();
    }

    private static (long Length, FileTime Time) ReadState(FileStream open)
    {
        var (stamp, error) = FileStamp.Read(open.SafeFileHandle);
        return error is null ? (stamp.Size, stamp.Modified) : throw new IOException(error.Text);
    }
}
