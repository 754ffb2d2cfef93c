using System.Buffers.Binary;
using System.Text;

namespace Cluster.Migration.Raft;

/// <summary>
/// Reads msgpack values as v1.1.6 writes them. Texts and bytes have one form there, so both are returned as bytes. Numbers are <c>long</c> or
/// <c>ulong</c>, lists <c>object?[]</c>, maps dictionaries with text keys.
/// </summary>
internal static class Msgpack
{
    private const int MaxDepth = 16;

    public static object? Read(ref SpanReader reader, int depth = 0)
    {
        if (depth > MaxDepth)
            throw new UnreadableDataException("values are nested too deeply");
        var code = reader.Byte();
        return code switch
        {
            <= 0x7f => (long)code,
            <= 0x8f => Map(ref reader, code & 0x0fu, depth),
            <= 0x9f => List(ref reader, code & 0x0fu, depth),
            <= 0xbf => reader.Take(code & 0x1fu).ToArray(),
            0xc0 => null,
            0xc2 => false,
            0xc3 => true,
            0xc4 or 0xd9 => reader.Take(reader.Byte()).ToArray(),
            0xc5 or 0xda => reader.Take(BinaryPrimitives.ReadUInt16BigEndian(reader.Take(2))).ToArray(),
            0xc6 or 0xdb => reader.Take(BinaryPrimitives.ReadUInt32BigEndian(reader.Take(4))).ToArray(),
            0xcb => BinaryPrimitives.ReadDoubleBigEndian(reader.Take(8)),
            0xcc => (long)reader.Byte(),
            0xcd => (long)BinaryPrimitives.ReadUInt16BigEndian(reader.Take(2)),
            0xce => (long)BinaryPrimitives.ReadUInt32BigEndian(reader.Take(4)),
            0xcf => BinaryPrimitives.ReadUInt64BigEndian(reader.Take(8)),
            0xd0 => (long)(sbyte)reader.Byte(),
            0xd1 => (long)BinaryPrimitives.ReadInt16BigEndian(reader.Take(2)),
            0xd2 => (long)BinaryPrimitives.ReadInt32BigEndian(reader.Take(4)),
            0xd3 => BinaryPrimitives.ReadInt64BigEndian(reader.Take(8)),
            0xdc => List(ref reader, BinaryPrimitives.ReadUInt16BigEndian(reader.Take(2)), depth),
            0xdd => List(ref reader, BinaryPrimitives.ReadUInt32BigEndian(reader.Take(4)), depth),
            0xde => Map(ref reader, BinaryPrimitives.ReadUInt16BigEndian(reader.Take(2)), depth),
            0xdf => Map(ref reader, BinaryPrimitives.ReadUInt32BigEndian(reader.Take(4)), depth),
            >= 0xe0 => (long)(sbyte)code,
            _ => throw new UnreadableDataException($"a value has the unknown type {code:x2}"),
        };
    }

    /// <summary>Reads a map.</summary>
    public static Dictionary<string, object?> ReadMap(ref SpanReader reader) =>
        Read(ref reader) as Dictionary<string, object?> ?? throw new UnreadableDataException("a value is not a map");

    private static object?[] List(ref SpanReader reader, uint count, int depth)
    {
        if (count > reader.Rest.Length)
            throw new UnreadableDataException("a list is incomplete");
        var list = new object?[count];
        for (var i = 0; i < list.Length; i++)
            list[i] = Read(ref reader, depth + 1);
        return list;
    }

    private static Dictionary<string, object?> Map(ref SpanReader reader, uint count, int depth)
    {
        var map = new Dictionary<string, object?>(StringComparer.Ordinal);
        for (var i = 0u; i < count; i++)
        {
            var key = Read(ref reader, depth + 1) as byte[] ?? throw new UnreadableDataException("a map has a key that is no text");
            map[Encoding.UTF8.GetString(key)] = Read(ref reader, depth + 1);
        }

        return map;
    }
}
