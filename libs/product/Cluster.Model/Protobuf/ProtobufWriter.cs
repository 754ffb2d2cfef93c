using System.Text;
using Ipld;

namespace Cluster.Model;

/// <summary>Writes protobuf fields into a span that is large enough, without those that have their default.</summary>
/// <param name="target">The memory.</param>
/// <param name="counting">Whether the bytes are only counted; there is no memory then.</param>
public ref struct ProtobufWriter(Span<byte> target, bool counting = false)
{
    private readonly Span<byte> _target = target;
    private readonly bool _counting = counting;

    /// <summary>Bytes so far.</summary>
    public int Length { get; private set; }

    /// <summary>Bytes of a number.</summary>
    public static int VarintSize(ulong value) => Ipld.Varint.Size(value);

    /// <summary>The form in which signed numbers near zero are short.</summary>
    public static ulong ZigZag(int value) => (uint)((value << 1) ^ (value >> 31));

    /// <summary>Writes a number.</summary>
    public void Varint(int field, ulong value)
    {
        if (value != 0)
            Length += _counting ? ProtobufEncoder.SizeOfNumber(field, value) : ProtobufEncoder.Number(_target[Length..], field, value);
    }

    /// <summary>Writes a signed number.</summary>
    public void Signed(int field, int value) => Varint(field, ZigZag(value));

    /// <summary>Writes bytes.</summary>
    public void Bytes(int field, scoped ReadOnlySpan<byte> value)
    {
        if (!value.IsEmpty)
            BytesAlways(field, value);
    }

    /// <summary>Writes bytes even if there are none, as an element of a list.</summary>
    public void BytesAlways(int field, scoped ReadOnlySpan<byte> value)
    {
        Header(field, value.Length);
        if (!_counting)
            value.CopyTo(_target[Length..]);
        Length += value.Length;
    }

    /// <summary>Writes a text.</summary>
    public void Text(int field, string value)
    {
        if (value.Length == 0)
            return;
        var size = Encoding.UTF8.GetByteCount(value);
        Header(field, size);
        if (!_counting)
            Encoding.UTF8.GetBytes(value, _target[Length..]);
        Length += size;
    }

    /// <summary>Writes tag and length of a field; the caller writes the content.</summary>
    public void Header(int field, int length) =>
        Length += _counting ? ProtobufEncoder.SizeOfNumber(field, (ulong)length) : ProtobufEncoder.Begin(_target[Length..], field, length);
}
