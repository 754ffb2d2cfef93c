using System.Buffers.Binary;
using System.Numerics;

namespace Cluster.Migration.Lsm;

/// <summary>
/// A block of Pebble's columnar format: a header with the type and place of each column, then the columns. Numbers of a column have the same width
/// and are aligned to it.
/// </summary>
internal sealed class ColumnBlock
{
    private const int HeaderSize = 7;
    private const int ColumnHeaderSize = 5;

    private readonly byte[] _data;
    private readonly int _header;
    private readonly int _columns;

    /// <param name="data">The block.</param>
    /// <param name="customHeaderSize">Bytes before the header whose meaning depends on the kind of the block.</param>
    public ColumnBlock(byte[] data, int customHeaderSize)
    {
        _data = data;
        _header = customHeaderSize;
        if (data.Length < customHeaderSize + HeaderSize + 1)
            throw new UnreadableDataException("a block is too short");
        if (data[_header] != 1)
            throw new UnreadableDataException($"a block has the unknown version {data[_header]}");
        _columns = BinaryPrimitives.ReadUInt16LittleEndian(data.AsSpan(_header + 1));
        var rows = BinaryPrimitives.ReadUInt32LittleEndian(data.AsSpan(_header + 3));

        // Each row takes at least a bit.
        if (_header + HeaderSize + (_columns * ColumnHeaderSize) >= data.Length || rows > data.Length * 8L)
            throw new UnreadableDataException("a block has an invalid header");
        Rows = (int)rows;
    }

    private enum ColumnType : byte
    {
        Bits = 1,
        Numbers = 2,
        Bytes = 3,
        PrefixedBytes = 4,
    }

    public int Rows { get; }

    public void CheckColumns(int count)
    {
        if (_columns != count)
            throw new UnreadableDataException($"a block has {_columns} columns instead of {count}");
    }

    public Numbers GetNumbers(int column, int rows)
    {
        var at = Begin(column, ColumnType.Numbers);
        var numbers = ReadNumbers(ref at, rows);
        End(column, at);
        return numbers;
    }

    public Slices GetBytes(int column, int rows)
    {
        var at = Begin(column, ColumnType.Bytes);
        var slices = ReadSlices(ref at, rows);
        End(column, at);
        return slices;
    }

    public PrefixedSlices GetPrefixedBytes(int column, int rows)
    {
        var at = Begin(column, ColumnType.PrefixedBytes);
        if (rows == 0)
            throw new UnreadableDataException("a block has no keys");
        Require(at, 1);
        var shift = _data[at++];
        if (shift > 16)
            throw new UnreadableDataException("a column of keys has an invalid header");
        var bundles = ((rows - 1) >> shift) + 1;
        var slices = ReadSlices(ref at, rows + bundles);
        End(column, at);
        return new PrefixedSlices(slices, shift);
    }

    public Bits GetBits(int column, int rows)
    {
        var at = Begin(column, ColumnType.Bits);
        Require(at, 1);
        var encoding = _data[at++];
        var offset = -1;
        if (encoding > 1)
            throw new UnreadableDataException("a column of bits has an unknown encoding");
        if (encoding == 0)
        {
            at = Align(at, 8);
            var words = (rows + 63) >> 6;
            var size = (words + ((words + 63) >> 6)) * 8;
            Require(at, size);
            offset = at;
            at += size;
        }

        End(column, at);
        return new Bits(_data, offset);
    }

    private static int Align(int offset, int width) => (offset + width - 1) & -width;

    private int Begin(int column, ColumnType type)
    {
        if (column >= _columns || _data[_header + HeaderSize + (column * ColumnHeaderSize)] != (byte)type)
            throw new UnreadableDataException("a block has other columns than expected");
        return StartOf(column);
    }

    private void End(int column, int at)
    {
        if (at != (column + 1 < _columns ? StartOf(column + 1) : _data.Length - 1))
            throw new UnreadableDataException("a column has another length than expected");
    }

    private int StartOf(int column)
    {
        var start = BinaryPrimitives.ReadUInt32LittleEndian(_data.AsSpan(_header + HeaderSize + (column * ColumnHeaderSize) + 1));
        return start < (uint)_data.Length ? (int)start : throw new UnreadableDataException("a column lies outside its block");
    }

    private void Require(int at, long count)
    {
        if (count > _data.Length - at)
            throw new UnreadableDataException("a column lies outside its block");
    }

    private Numbers ReadNumbers(ref int at, int rows)
    {
        if (rows == 0)
            return new Numbers(_data, at, 0, 0);
        Require(at, 1);
        var encoding = _data[at++];
        var width = encoding & 0x7f;
        var hasBase = encoding >= 0x80;
        if (width > 8 || (width > 0 && !BitOperations.IsPow2(width)) || (width == 8 && hasBase))
            throw new UnreadableDataException("a column of numbers has an unknown encoding");
        ulong first = 0;
        if (hasBase)
        {
            Require(at, 8);
            first = BinaryPrimitives.ReadUInt64LittleEndian(_data.AsSpan(at));
            at += 8;
        }

        if (width > 0)
            at = Align(at, width);
        Require(at, (long)width * rows);
        var numbers = new Numbers(_data, at, width, first);
        at += width * rows;
        return numbers;
    }

    private Slices ReadSlices(ref int at, int count)
    {
        if (count == 0)
            return new Slices(_data, new Numbers(_data, at, 0, 0), at, at);
        var ends = ReadNumbers(ref at, count + 1);
        var length = ends[count];
        Require(at, (long)Math.Min(length, int.MaxValue));
        var slices = new Slices(_data, ends, at, at + (int)length);
        at += (int)length;
        return slices;
    }

    /// <summary>A column of numbers.</summary>
    internal readonly struct Numbers(byte[] data, int start, int width, ulong first)
    {
        public ulong this[int row] => unchecked(first + width switch
        {
            0 => 0,
            1 => data[start + row],
            2 => BinaryPrimitives.ReadUInt16LittleEndian(data.AsSpan(start + (row * 2))),
            4 => BinaryPrimitives.ReadUInt32LittleEndian(data.AsSpan(start + (row * 4))),
            _ => BinaryPrimitives.ReadUInt64LittleEndian(data.AsSpan(start + (row * 8))),
        });
    }

    /// <summary>A column of flags.</summary>
    internal readonly struct Bits(byte[] data, int start)
    {
        public bool this[int row] => start >= 0 && (data[start + (row >> 3)] & (1 << (row & 7))) != 0;
    }

    /// <summary>A column of byte sequences: their ends, then the bytes.</summary>
    internal readonly struct Slices(byte[] data, Numbers offsets, int start, int end)
    {
        public ReadOnlySpan<byte> this[int index] => Get(offsets[index], offsets[index + 1]);

        /// <summary>The bytes before the first sequence.</summary>
        public ReadOnlySpan<byte> Prefix => Get(0, offsets[0]);

        private ReadOnlySpan<byte> Get(ulong from, ulong to) => from <= to && to <= (ulong)(end - start)
            ? data.AsSpan(start + (int)from, (int)(to - from))
            : throw new UnreadableDataException("a value lies outside its column");
    }

    /// <summary>
    /// A column of ascending byte sequences: one prefix for all, then bundles of rows, each with a prefix of its own. An empty row equals the previous one.
    /// </summary>
    internal readonly struct PrefixedSlices(Slices slices, int shift)
    {
        public ReadOnlySpan<byte> Prefix => slices.Prefix;

        public bool BeginsBundle(int row) => (row & ((1 << shift) - 1)) == 0;

        public ReadOnlySpan<byte> BundlePrefix(int row) => slices[((row >> shift) << shift) + (row >> shift)];

        public ReadOnlySpan<byte> Rest(int row) => slices[1 + (row >> shift) + row];
    }
}
