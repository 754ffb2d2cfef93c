using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Cluster.Tracker.Index;

/// <summary>Appends the values of a row. Numbers of a fixed size are little-endian, and times are ticks in UTC.</summary>
internal readonly struct RowWriter(ArrayBufferWriter<byte> target)
{
    /// <summary>Texts are errors, and an IPFS daemon may return a whole page as one.</summary>
    private const int MaxTextBytes = 4096;

    public void WriteByte(byte value) => target.Write([value]);

    public void WriteInt64(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(target.GetSpan(sizeof(long)), value);
        target.Advance(sizeof(long));
    }

    public void WriteVarint(uint value)
    {
        for (; value >= 0x80; value >>= 7)
            WriteByte((byte)(value | 0x80));
        WriteByte((byte)value);
    }

    public void WriteSigned(int value) => WriteVarint((uint)((value << 1) ^ (value >> 31)));

    public void WriteTime(DateTimeOffset time) => WriteInt64(time.UtcTicks);

    public void WriteBytes(ReadOnlySpan<byte> bytes)
    {
        WriteVarint((uint)bytes.Length);
        target.Write(bytes);
    }

    /// <summary>Writes as many whole characters as the limit allows.</summary>
    public void WriteText(string text)
    {
        Span<byte> bytes = stackalloc byte[Math.Min(MaxTextBytes, Encoding.UTF8.GetByteCount(text))];
        System.Text.Unicode.Utf8.FromUtf16(text, bytes, out _, out var length);
        WriteBytes(bytes[..length]);
    }
}
