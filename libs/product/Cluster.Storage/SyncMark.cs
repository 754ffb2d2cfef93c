using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Storage;

/// <summary>
/// A file with the engine's number of the last synced write. It tells a log whose tail a crash has torn from one that has lost acknowledged
/// writes, which the engine cannot. It is written after the sync and is not synced itself, so it may lag but never leads. Thread-safe.
/// </summary>
internal sealed class SyncMark : IDisposable
{
    internal const string FileName = "SYNCED";

    /// <summary>The number and its complement.</summary>
    private const int Size = 2 * sizeof(ulong);

    private readonly Lock _lock = new();
    private readonly SafeFileHandle _file;
    private ulong _sequence;

    /// <summary>Opens or creates the mark of a database whose writes up to a number are on disk.</summary>
    internal SyncMark(string folder, ulong sequence)
    {
        var isNew = Read(folder) is null;
        _file = File.OpenHandle(Path.Combine(folder, FileName), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        try
        {
            Write(sequence);
            if (isNew)
                RandomAccess.FlushToDisk(_file);
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    /// <summary>Returns the stored number; null if the file is missing or damaged.</summary>
    internal static ulong? Read(string folder)
    {
        var path = Path.Combine(folder, FileName);
        if (!File.Exists(path))
            return null;
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
        Span<byte> bytes = stackalloc byte[Size];
        if (RandomAccess.Read(file, bytes, 0) < Size)
            return null;
        var sequence = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
        return sequence == ~BinaryPrimitives.ReadUInt64LittleEndian(bytes[sizeof(ulong)..]) ? sequence : null;
    }

    /// <summary>Records that the writes up to a number are on disk.</summary>
    internal void Advance(ulong sequence)
    {
        lock (_lock)
        {
            if (sequence <= _sequence || _file.IsClosed)
                return;
            try
            {
                Write(sequence);
            }
            catch (IOException)
            {
                // The caller's write is durable and must not be reported as failed. The old mark stays true; the next write tries again.
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
            _file.Dispose();
    }

    private void Write(ulong sequence)
    {
        Span<byte> bytes = stackalloc byte[Size];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[sizeof(ulong)..], ~sequence);
        RandomAccess.Write(_file, bytes, 0);
        _sequence = sequence;
    }
}
