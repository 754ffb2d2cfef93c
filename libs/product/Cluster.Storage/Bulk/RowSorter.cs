using System.Buffers.Binary;

namespace Cluster.Storage.Bulk;

/// <summary>Sorts any number of rows in bounded memory, as runs in a file. Of rows with one key the last counts. Not thread-safe.</summary>
public sealed class RowSorter : IRowWriter, IDisposable
{
    /// <summary>A row begins with the lengths of its key and its value.</summary>
    internal const int HeaderBytes = 2 * sizeof(int);

    private readonly FileStream _file;
    private readonly int _runBytes;
    private readonly List<int> _offsets = [];
    private readonly List<long> _runEnds = [];
    private byte[] _rows = [];
    private int _length;

    internal RowSorter(string path, int runBytes)
    {
        _runBytes = runBytes;
        _file = new FileStream(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None, 256 << 10, FileOptions.DeleteOnClose);
    }

    /// <inheritdoc/>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var size = HeaderBytes + key.Length + value.Length;
        if (_length + size > _runBytes)
            WriteRun();
        if (_length + size > _rows.Length)
            Array.Resize(ref _rows, Math.Max(_length + size, Math.Min(_rows.Length * 8, _runBytes)));
        var row = _rows.AsSpan(_length, size);
        BinaryPrimitives.WriteInt32LittleEndian(row, key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(row[sizeof(int)..], value.Length);
        key.CopyTo(row[HeaderBytes..]);
        value.CopyTo(row[(HeaderBytes + key.Length)..]);
        _offsets.Add(_length);
        _length += size;
    }

    /// <summary>Returns a cursor over the rows so far. Each cursor may be used by a thread of its own.</summary>
    public SortedCursor CreateCursor()
    {
        WriteRun();
        _rows = [];
        _file.Flush();
        var file = _file.SafeFileHandle;
        return new SortedCursor(_runEnds.Select((end, i) => new RunReader(file, i == 0 ? 0 : _runEnds[i - 1], end)));
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private int GetLength(int offset) => BinaryPrimitives.ReadInt32LittleEndian(_rows.AsSpan(offset));

    private ReadOnlySpan<byte> GetKey(int offset) => _rows.AsSpan(offset + HeaderBytes, GetLength(offset));

    private void WriteRun()
    {
        if (_length == 0)
            return;
        _offsets.Sort((a, b) => GetKey(a).SequenceCompareTo(GetKey(b)) is var order and not 0 ? order : b - a);
        foreach (var offset in _offsets)
            _file.Write(_rows.AsSpan(offset, HeaderBytes + GetLength(offset) + GetLength(offset + sizeof(int))));
        _runEnds.Add(_file.Position);
        _offsets.Clear();
        _length = 0;
    }
}
