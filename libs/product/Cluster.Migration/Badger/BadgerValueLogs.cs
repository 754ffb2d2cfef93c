using System.Buffers.Binary;
using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Migration.Badger;

/// <summary>The files with the values that are too large for the tables.</summary>
internal sealed class BadgerValueLogs(string folder, bool isVersion3) : IDisposable
{
    private const int MaxEntryBytes = 256 << 20;

    private readonly Dictionary<uint, SafeFileHandle?> _files = [];

    /// <summary>Finds a value that garbage collection has moved (Badger 1.6 keeps a second entry for it); returns false if there is none.</summary>
    public TryFindMovedValue? FindMoved { get; set; }

    /// <summary>Finds a moved value.</summary>
    /// <param name="key">Key with version.</param>
    /// <param name="value">The value.</param>
    public delegate bool TryFindMovedValue(ReadOnlySpan<byte> key, out byte[] value);

    /// <summary>Reads the value that a pointer names.</summary>
    /// <param name="pointer">Number of the file, length and offset of the entry.</param>
    /// <param name="key">Key with version, which the entry must have too.</param>
    public ReadOnlySpan<byte> Read(ReadOnlySpan<byte> pointer, ReadOnlySpan<byte> key)
    {
        if (pointer.Length != 12)
            throw new UnreadableDataException("a pointer to a value is invalid");
        var (number, length, offset) = isVersion3
            ? (BinaryPrimitives.ReadUInt32LittleEndian(pointer), BinaryPrimitives.ReadUInt32LittleEndian(pointer[4..]), BinaryPrimitives.ReadUInt32LittleEndian(pointer[8..]))
            : (BinaryPrimitives.ReadUInt32BigEndian(pointer), BinaryPrimitives.ReadUInt32BigEndian(pointer[4..]), BinaryPrimitives.ReadUInt32BigEndian(pointer[8..]));
        if (Open(number) is not { } file)
            return FindMoved is not null && FindMoved(key, out var moved) ? moved : throw new UnreadableDataException($"the value log {number:D6} is missing");
        if (length > MaxEntryBytes)
            throw new UnreadableDataException("a value is too long");
        var bytes = new byte[length];
        for (var read = 0; read < bytes.Length;)
        {
            var more = RandomAccess.Read(file, bytes.AsSpan(read), offset + read);
            if (more == 0)
                throw new UnreadableDataException($"the value log {number:D6} is shorter than it was");
            read += more;
        }

        return BadgerLog.ReadEntry(bytes, isVersion3, out var found) is { } entry && found == bytes.Length && entry.Key.Span.SequenceEqual(key)
            ? entry.Value.Content.Span
            : throw new UnreadableDataException($"the value log {number:D6} is damaged at byte {offset}");
    }

    public void Dispose()
    {
        foreach (var file in _files.Values)
            file?.Dispose();
    }

    private SafeFileHandle? Open(uint number)
    {
        if (_files.TryGetValue(number, out var file))
            return file;
        var path = Path.Combine(folder, number.ToString("D6", CultureInfo.InvariantCulture) + ".vlog");
        file = File.Exists(path) ? File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite) : null;
        _files.Add(number, file);
        return file;
    }
}
