using Cluster.Ctl.Mirroring;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Pulling;

/// <summary>The place of some bytes in a <see cref="ChunkStore"/>. The default is empty.</summary>
internal readonly record struct Chunk(long Offset, int Length);

/// <summary>
/// Keeps on the disk what a pull knows about single files, so that their number costs no memory. Its first bytes are the saved state, and
/// new chunks follow in a temporary file without a name. If that cannot be written, they stay in memory. Not thread-safe.
/// </summary>
internal sealed class ChunkStore : IDisposable
{
    private const int BufferBytes = 1 << 20;

    private readonly FileStream? _savedFile;
    private readonly SafeFileHandle? _saved;
    private readonly long _savedBytes;
    private readonly MemoryStream _tail = new();
    private readonly BinaryWriter _output;
    private string? _directory;
    private SafeFileHandle? _file;
    private long _fileBytes;

    /// <param name="saved">The saved state, which it closes at its end; null if there is none.</param>
    /// <param name="directory">The place for the temporary file; null if there is none.</param>
    public ChunkStore(FileStream? saved, string? directory)
    {
        _savedFile = saved;
        _saved = saved?.SafeFileHandle;
        _savedBytes = saved?.Length ?? 0;
        _directory = directory;
        _output = new(_tail);
    }

    /// <summary>Adds the bytes that a function writes, which must not use the store itself.</summary>
    public Chunk Append(Action<BinaryWriter> write)
    {
        if (_tail.Length >= BufferBytes)
            Flush();
        var start = _tail.Length;
        write(_output);
        return new(_savedBytes + _fileBytes + start, (int)(_tail.Length - start));
    }

    public byte[] Read(Chunk chunk)
    {
        if (chunk.Length == 0)
            return [];
        var bytes = new byte[chunk.Length];
        var offset = chunk.Offset - _savedBytes;
        if (offset < 0)
            TreeCache.ReadExactly(_saved!, bytes, chunk.Offset);
        else if (offset < _fileBytes)
            TreeCache.ReadExactly(_file!, bytes, offset);
        else
            _tail.GetBuffer().AsSpan((int)(offset - _fileBytes), bytes.Length).CopyTo(bytes);
        return bytes;
    }

    /// <summary>Decodes a chunk that is a sequence of items.</summary>
    public List<T> ReadAll<T>(Chunk chunk, Func<BinaryReader, T> read)
    {
        using var reader = new BinaryReader(new MemoryStream(Read(chunk), writable: false));
        List<T> items = [];
        while (reader.BaseStream.Position < chunk.Length)
            items.Add(read(reader));
        return items;
    }

    public void Dispose()
    {
        _savedFile?.Dispose();
        _file?.Dispose();
        _output.Dispose();
        _tail.Dispose();
    }

    private static SafeFileHandle CreateFile(string directory)
    {
        Platform.PrivateFolder.Create(directory);
        var path = Path.Join(directory, Path.GetRandomFileName());
        var options = OperatingSystem.IsWindows() ? FileOptions.DeleteOnClose : FileOptions.None;
        var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None, options);
        if (!OperatingSystem.IsWindows())
            File.Delete(path);
        return file;
    }

    private void Flush()
    {
        if (_directory is null)
            return;
        try
        {
            _file ??= CreateFile(_directory);
            RandomAccess.Write(_file, _tail.GetBuffer().AsSpan(0, (int)_tail.Length), _fileBytes);
            _fileBytes += _tail.Length;
            _tail.SetLength(0);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The pull goes on with more memory. It tells the user about that directory when it cannot save its state there.
            _directory = null;
            MoveIntoMemory();
        }
    }

    /// <summary>Gives up the temporary file, because the journal of the pull needs room on the same disk.</summary>
    private void MoveIntoMemory()
    {
        if (_file is null)
            return;
        var newest = _tail.ToArray();
        _tail.SetLength(_fileBytes);
        TreeCache.ReadExactly(_file, _tail.GetBuffer().AsSpan(0, (int)_fileBytes), 0);
        _tail.Position = _fileBytes;
        _tail.Write(newest);
        _file.Dispose();
        _file = null;
        _fileBytes = 0;
    }
}
