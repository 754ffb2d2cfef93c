using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace Ipld;

/// <summary>Writes protobuf fields in the order of the calls, which dag-pb and signed messages prescribe. Nothing is left out.</summary>
public static class ProtobufEncoder
{
    /// <summary>Returns the size of a field with a varint. With a length as the value, it is that of the header of bytes.</summary>
    public static int SizeOfNumber(int field, ulong value) => Varint.Size(GetTag(field, 0)) + Varint.Size(value);

    /// <summary>Returns the size of a field with bytes, if its number is below 16.</summary>
    public static int SizeOfBytes(int length) => SizeOfNumber(1, (ulong)length) + length;

    /// <summary>Writes a field with a varint, and returns its size.</summary>
    public static int Number(Span<byte> output, int field, ulong value) => Write(output, GetTag(field, ProtobufCursor.VarintType), value);

    /// <summary>Writes the tag and the length of a field whose bytes the caller writes, and returns their size.</summary>
    public static int Begin(Span<byte> output, int field, int length) =>
        Write(output, GetTag(field, ProtobufCursor.BytesType), (ulong)length);

    // These are inlined, so that the calls of a sealed buffer class are not virtual.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Number(IBufferWriter<byte> output, int field, ulong value) =>
        output.Advance(Number(output.GetSpan(SizeOfNumber(field, value)), field, value));

    /// <summary>Writes the tag and the length of a field whose bytes the caller writes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Begin(IBufferWriter<byte> output, int field, int length) =>
        output.Advance(Begin(output.GetSpan(SizeOfNumber(field, (ulong)length)), field, length));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Bytes(IBufferWriter<byte> output, int field, ReadOnlySpan<byte> value)
    {
        Begin(output, field, value.Length);
        output.Write(value);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Text(IBufferWriter<byte> output, int field, string value)
    {
        var length = Encoding.UTF8.GetByteCount(value);
        Begin(output, field, length);
        output.Advance(Encoding.UTF8.GetBytes(value, output.GetSpan(length)));
    }

    private static ulong GetTag(int field, int wireType) => ((ulong)(uint)field << 3) | (uint)wireType;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Write(Span<byte> output, ulong tag, ulong value)
    {
        if ((tag | value) >= 0x80)
            return WriteLong(output, tag, value);
        (output[1], output[0]) = ((byte)value, (byte)tag);
        return 2;
    }

    private static int WriteLong(Span<byte> output, ulong tag, ulong value)
    {
        var size = Varint.Write(output, tag);
        return size + Varint.Write(output[size..], value);
    }
}
