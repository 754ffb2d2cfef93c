using System.Buffers.Binary;
using System.Text;
using Ipld;

namespace Cluster.Tracker.Index;

/// <summary>Reads what <see cref="RowWriter"/> has written. Each method throws a <see cref="FormatException"/> for a damaged row.</summary>
internal ref struct RowReader(ReadOnlySpan<byte> row)
{
    /// <summary>The bytes that have not been read.</summary>
    public ReadOnlySpan<byte> Rest { get; private set; } = row;

    public byte ReadByte() => Take(1)[0];

    public uint ReadUInt32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(sizeof(uint)));

    public long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

    public uint ReadVarint()
    {
        uint value = 0;
        for (var shift = 0; shift < 35; shift += 7)
        {
            var next = ReadByte();
            value |= (uint)(next & 0x7f) << shift;
            if (next < 0x80)
                return value;
        }

        throw new FormatException("a number is too long");
    }

    public int ReadSigned()
    {
        var zigzag = ReadVarint();
        return (int)(zigzag >> 1) ^ -(int)(zigzag & 1);
    }

    public DateTimeOffset ReadTime() => ReadInt64() is var ticks and >= 0 && ticks <= DateTimeOffset.MaxValue.UtcTicks
        ? new(ticks, TimeSpan.Zero)
        : throw new FormatException("a time is out of range");

    public ReadOnlySpan<byte> ReadBytes() => Take(ReadVarint());

    public string ReadText() => Encoding.UTF8.GetString(ReadBytes());

    public Cid ReadCid() => Cid.FromBytes(ReadBytes());

    private ReadOnlySpan<byte> Take(uint length)
    {
        if (length > Rest.Length)
            throw new FormatException("the row is cut off");
        var bytes = Rest[..(int)length];
        Rest = Rest[(int)length..];
        return bytes;
    }
}
