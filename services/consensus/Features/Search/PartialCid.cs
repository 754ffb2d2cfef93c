using System.Buffers;
using Cluster.Pinset.Search;
using Cluster.Storage;
using Ipld;

namespace Cluster.Consensus.Search;

/// <summary>
/// The start of a CID's text, as people type it or copy it from a shortened CID such as "QmZLRFWa…Zsu56D". It matches both versions
/// of a CID. Does no I/O.
/// </summary>
public sealed class PartialCid
{
    private const int MinLength = 4;
    private const int MaxLength = 200;
    private const int V0Length = 46;
    private const string Base32Digits = "abcdefghijklmnopqrstuvwxyz234567";

    private static readonly SearchValues<char> Base32Values = SearchValues.Create(Base32Digits);

    // A CID of version 1 for DAG-PB is these bytes followed by the CID of version 0.
    private static readonly byte[] V1Header = [0x01, 0x70];

    private readonly string _start;
    private readonly string _end;

    private PartialCid(string start, string end, IndexRange[] ranges) => (_start, _end, Ranges) = (start, end, ranges);

    /// <summary>The ranges of binary CIDs that hold all matches. They do not overlap.</summary>
    public IReadOnlyList<IndexRange> Ranges { get; }

    /// <summary>Returns null if no CID in its usual spelling begins with the text, or if the text is too short to mean one.</summary>
    public static PartialCid? Parse(string text)
    {
        var parts = text.Split(["…", "...", ".."], 2, StringSplitOptions.None);
        var start = parts[0];
        IndexRange[] ranges = start switch
        {
            { Length: < MinLength or > MaxLength } => [],
            ['Q', 'm', ..] when start.Length <= V0Length => GetV0Ranges(start),
            ['b', 'a', ..] when !start.AsSpan().ContainsAnyExcept(Base32Values) => GetV1Ranges(start[1..]),
            _ => [],
        };
        return ranges.Length > 0 ? new(start, parts.ElementAtOrDefault(1) ?? "", ranges) : null;
    }

    /// <summary>Returns false for most CIDs that do not match, without the cost of formatting them.</summary>
    public bool MayMatch(ReadOnlySpan<byte> cid)
    {
        for (var i = 0; i < Ranges.Count; i++)
        {
            if (Ranges[i].Contains(cid))
                return true;
        }

        return false;
    }

    public bool Matches(Cid cid) =>
        MayMatch(cid.Bytes) && (Matches(cid.ToString()) || (cid.TryGetOtherVersion(out var other) && Matches(other.ToString())));

    /// <summary>All CIDs of version 0 have the same length, so their texts sort like their bytes.</summary>
    private static IndexRange[] GetV0Ranges(string start)
    {
        var (first, last) = (new byte[V0Length], new byte[V0Length]);
        if (!Base58.TryDecode(start.PadRight(V0Length, '1'), first, out var firstLength)
            || !Base58.TryDecode(start.PadRight(V0Length, 'z'), last, out var lastLength))
        {
            return [];
        }

        (first, last) = (first[..firstLength], last[..lastLength]);
        return [Between(first, last), Between([.. V1Header, .. first], [.. V1Header, .. last])];
    }

    /// <summary>Each digit holds five bits. The bits that the last byte lacks can have any value.</summary>
    private static IndexRange[] GetV1Ranges(string digits)
    {
        var bits = digits.Length * 5;
        var first = new byte[(bits + 7) / 8];
        for (var bit = 0; bit < bits; bit++)
        {
            var value = (Base32Digits.IndexOf(digits[bit / 5], StringComparison.Ordinal) >> (4 - (bit % 5))) & 1;
            first[bit / 8] |= (byte)(value << (7 - (bit % 8)));
        }

        byte[] last = [.. first[..^1], (byte)(first[^1] | ((1 << ((first.Length * 8) - bits)) - 1))];

        // Before the hash begins, the start would match every CID of version 0, although none of them looks like it.
        var reachesHash = first is [0x01, 0x70, 0x12, 0x20, _, _, ..];
        return reachesHash ? [Between(first, last), Between(first[2..], last[2..])] : [Between(first, last)];
    }

    private static IndexRange Between(byte[] first, byte[] last) => new(first, KeyRange.EndOfPrefix(last)!);

    private bool Matches(string text) => text.StartsWith(_start, StringComparison.Ordinal) && text.EndsWith(_end, StringComparison.Ordinal);
}
