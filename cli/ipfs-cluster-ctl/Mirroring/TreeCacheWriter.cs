using Cluster.Ctl.Platform;
using Cluster.Model;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Mirroring;

/// <summary>
/// Writes a <see cref="TreeCache"/> beside the one that it will replace, each directory after those in it. If the file cannot be written,
/// as on a full disk, the records stay in memory, so the command goes on. Not thread-safe.
/// </summary>
internal sealed class TreeCacheWriter : IDisposable
{
    private const int BufferBytes = 1 << 20;

    private readonly string? _path;
    private readonly MemoryStream _tail = new();
    private readonly BinaryWriter _output;
    private SafeFileHandle? _file;
    private long _written;
    private uint _checksum = TreeCache.Format;

    /// <param name="path">The cache; null to keep none.</param>
    /// <exception cref="CommandException">Another process is writing the same cache.</exception>
    public TreeCacheWriter(string? path)
    {
        _path = path;
        _output = new(_tail);
        if (path is null)
            return;
        try
        {
            PrivateFolder.Create(Path.GetDirectoryName(path)!);
            _file = File.OpenHandle(TemporaryPath, FileMode.Create, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException error) when (IsLocked(error))
        {
            throw new CommandException(string.Empty, "the same command is still running for this directory. Wait until it has ended.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Failure = ErrorText.Cause(error);
        }
    }

    /// <summary>The offset at which the next subtree begins.</summary>
    public long Position => _written + _tail.Length;

    /// <summary>The reason why the file cannot be written; null if there is none.</summary>
    public string? Failure { get; private set; }

    private string TemporaryPath => _path + ".new";

    /// <summary>Ends a directory, whose subdirectories have been written in the order of its entries.</summary>
    /// <param name="start">The position before the first of them.</param>
    /// <param name="entries">The entries, in the ordinal order of their names.</param>
    public Subtree WriteDirectory(long start, IReadOnlyCollection<CachedEntry> entries)
    {
        if (_tail.Length >= BufferBytes)
            Flush();
        var before = Position;
        TreeRecordCodec.Write(_output, entries);
        return new(start, Position - start, (int)(Position - before));
    }

    /// <summary>Takes an entry over from another cache, with all that is in it.</summary>
    public CachedEntry Copy(TreeCache source, CachedEntry entry)
    {
        if (entry.Subtree is not { } subtree)
            return entry;
        var start = Position;
        for (long copied = 0; copied < subtree.Length;)
        {
            var count = (int)Math.Min(BufferBytes, subtree.Length - copied);
            _tail.SetLength(_tail.Length + count);
            _tail.Position = _tail.Length;
            source.Read(subtree.Start + copied, _tail.GetBuffer().AsSpan((int)_tail.Length - count, count));
            copied += count;
            if (_tail.Length >= BufferBytes)
                Flush();
        }

        return entry with { Subtree = subtree with { Start = start } };
    }

    /// <summary>Returns the entries of a directory that has been written.</summary>
    public CachedEntry[] List(Subtree directory)
    {
        var record = new byte[directory.RecordLength];
        var offset = directory.Start + directory.Length - record.Length;
        var inFile = (int)Math.Clamp(_written - offset, 0, record.Length);
        if (inFile > 0)
            TreeCache.ReadExactly(_file!, record.AsSpan(0, inFile), offset);
        if (inFile < record.Length)
            _tail.GetBuffer().AsSpan((int)(offset + inFile - _written), record.Length - inFile).CopyTo(record.AsSpan(inFile));
        return TreeRecordCodec.Read(record, directory.Start);
    }

    /// <summary>Replaces the cache, or sets <see cref="Failure"/>. The checksum makes a sync unnecessary.</summary>
    public void Save(CachedEntry root)
    {
        _output.Write(WriteDirectory(0, [root]).RecordLength);
        Flush();
        _output.Write(_checksum);
        _output.Write(TreeCache.Format);
        Flush();
        if (_file is null || Failure is not null)
            return;
        _file.Dispose();
        _file = null;
        Try(() => File.Move(TemporaryPath, _path!, overwrite: true));
    }

    public void Dispose()
    {
        _output.Dispose();
        _tail.Dispose();
        if (_file is null)
            return;
        _file.Dispose();
        _file = null;
        Try(() => File.Delete(TemporaryPath));
    }

    /// <summary>.NET reports the lock of another process as EWOULDBLOCK, and on Windows as a sharing violation.</summary>
    private static bool IsLocked(IOException error) =>
        error.HResult == (OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : OperatingSystem.IsMacOS() ? 35 : 11);

    private void Flush()
    {
        if (_file is null || Failure is not null)
            return;
        Try(() =>
        {
            var bytes = _tail.GetBuffer().AsSpan(0, (int)_tail.Length);
            RandomAccess.Write(_file, bytes, _written);
            _checksum = TreeCache.AddToChecksum(_checksum, bytes);
            _written += bytes.Length;
            _tail.SetLength(0);
        });
    }

    private void Try(Action write)
    {
        try
        {
            write();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Failure ??= ErrorText.Cause(error);
        }
    }
}
