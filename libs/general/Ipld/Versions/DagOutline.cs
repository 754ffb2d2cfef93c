namespace Ipld;

/// <summary>
/// The largest parts of a dag-pb DAG, by which a few reads tell whether it is a version of another. The sizes are those that the links
/// state, so a result is only a guess, and must decide nothing but the cost of some work. It is valid within one process. Immutable.
/// </summary>
public sealed class DagOutline
{
    private const int MaxParts = 128;
    private const int MaxReads = 8;

    /// <summary>A smaller part may be a leaf, which is large to read and has no parts.</summary>
    private const ulong MinSplitBytes = 2 << 20;

    private readonly Dictionary<int, float> _parts;

    private DagOutline(Dictionary<int, float> parts, double bytes) => (_parts, Bytes) = (parts, bytes);

    /// <summary>The stated size below the root.</summary>
    public double Bytes { get; }

    /// <summary>Reads the root, and the nodes of parts that are so large that most versions will differ in them.</summary>
    /// <param name="root">The root.</param>
    /// <param name="read">Returns the bytes of a block, or nothing if it cannot be read. They may be reused by the next call.</param>
    public static async Task<DagOutline> ReadAsync(Cid root, Func<Cid, Task<ReadOnlyMemory<byte>>> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        var parts = await ReadLinksAsync(root, read);
        var bytes = parts.Sum(static part => (double)part.Size);
        HashSet<Cid> tried = [root];
        while (tried.Count < MaxReads && parts.Where(IsToBeSplit).OrderByDescending(static part => part.Size).ToList() is [var large, ..])
        {
            tried.Add(large.Cid);
            if (await ReadLinksAsync(large.Cid, read) is [_, ..] links)
                parts = [.. parts.Where(part => part.Cid != large.Cid), .. links];
        }

        // Among parts of equal size, all versions choose the same ones.
        var largest = parts.Select(static part => (Key: part.Cid.ToV1().GetHashCode(), part.Size)).DistinctBy(static part => part.Key)
            .OrderByDescending(static part => part.Size).ThenBy(static part => part.Key).Take(MaxParts);
        return new(largest.ToDictionary(static part => part.Key, static part => (float)part.Size), bytes);

        bool IsToBeSplit((Cid Cid, ulong Size) part) =>
            (parts.Count == 1 || (part.Size >= MinSplitBytes && part.Size > bytes / MaxReads)) && !tried.Contains(part.Cid);
    }

    /// <summary>Returns the share of this DAG, from 0 to 1, that another one has too.</summary>
    public double GetShareIn(DagOutline other)
    {
        ArgumentNullException.ThrowIfNull(other);
        double all = 0, shared = 0;
        foreach (var (key, size) in _parts)
            (all, shared) = (all + size, shared + (other._parts.ContainsKey(key) ? size : 0));
        return all > 0 ? shared / all : 0;
    }

    private static async Task<List<(Cid Cid, ulong Size)>> ReadLinksAsync(Cid cid, Func<Cid, Task<ReadOnlyMemory<byte>>> read)
    {
        try
        {
            return cid.Codec == Multicodec.DagPb
                ? [.. DagPbNode.Decode((await read(cid)).Span).Links.Select(static link => (link.Cid, link.Size))]
                : [];
        }
        catch (IpldDecodeException)
        {
            // Whoever needs the links will report the node.
            return [];
        }
    }
}
