using System.Buffers.Binary;

namespace Crdt;

/// <summary>A set of one writer's counters as bytes: the first and the last of each range, ascending.</summary>
internal static class CounterRanges
{
    private const int RangeLength = 2 * sizeof(long);

    public static bool Contains(ReadOnlySpan<byte> ranges, long counter) =>
        Parse(ranges).Exists(range => range.First <= counter && counter <= range.Last);

    public static byte[] Unite(ReadOnlySpan<byte> ranges, params ReadOnlySpan<(long First, long Last)> others)
    {
        var all = Parse(ranges);
        all.AddRange(others);
        all.Sort();
        var bytes = new byte[all.Count * RangeLength];
        var (length, end) = (0, -1L);
        foreach (var (first, last) in all)
        {
            if (first - 1 > end)
            {
                BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(length), first);
                length += RangeLength;
            }

            end = Math.Max(end, last);
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(length - sizeof(long)), end);
        }

        return bytes[..length];
    }

    /// <exception cref="CrdtFormatException">The bytes are no ranges.</exception>
    public static List<(long First, long Last)> Parse(ReadOnlySpan<byte> ranges)
    {
        List<(long, long)> list = [];
        for (; ranges.Length >= RangeLength; ranges = ranges[RangeLength..])
        {
            var (first, last) = (BinaryPrimitives.ReadInt64BigEndian(ranges), BinaryPrimitives.ReadInt64BigEndian(ranges[sizeof(long)..]));
            if (first < 1 || last < first)
                break;
            list.Add((first, last));
        }

        return ranges.IsEmpty ? list : throw new CrdtFormatException("a range of stamps is malformed");
    }
}
