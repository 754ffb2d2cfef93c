using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Storage.Bulk;

/// <summary>Reads one run of a <see cref="RowSorter"/>. It holds no value: hundreds of runs may each stand at a large one.</summary>
internal sealed class RunReader(SafeFileHandle file, long position, long end)
{
    private readonly byte[] _buffer = new byte[32 << 10];
    private readonly ArrayBufferWriter<byte> _key = new();
    private int _next;
    private int _buffered;
    private int _valueLength;

    /// <summary>Orders readers by their keys, and then the later run first.</summary>
    public static Comparer<RunReader> Order { get; } = Comparer<RunReader>.Create(
        static (a, b) => a.Key.SequenceCompareTo(b.Key) is var order and not 0 ? order : b.End.CompareTo(a.End));

    public ReadOnlySpan<byte> Key => _key.WrittenSpan;

    private long End => end;

    /// <summary>Reads the next key, after the value of the one before. Returns false at the end.</summary>
    public bool TryReadKey()
    {
        if (_next == _buffered && position == end)
            return false;
        Read(_key, RowSorter.HeaderBytes);
        _valueLength = BinaryPrimitives.ReadInt32LittleEndian(Key[sizeof(int)..]);
        Read(_key, BinaryPrimitives.ReadInt32LittleEndian(Key));
        return true;
    }

    public void ReadValue(ArrayBufferWriter<byte> value) => Read(value, _valueLength);

    private void Read(ArrayBufferWriter<byte> target, int length)
    {
        target.ResetWrittenCount();
        for (var rest = target.GetSpan(length)[..length]; !rest.IsEmpty;)
        {
            if (_next == _buffered)
            {
                _next = 0;
                _buffered = RandomAccess.Read(file, _buffer.AsSpan(0, (int)Math.Min(_buffer.Length, end - position)), position);
                position += _buffered > 0 ? _buffered : throw new EndOfStreamException("a temporary file was cut short");
            }

            var count = Math.Min(rest.Length, _buffered - _next);
            _buffer.AsSpan(_next, count).CopyTo(rest);
            _next += count;
            rest = rest[count..];
        }

        target.Advance(length);
    }
}
