using Ipld;

namespace Cluster.Connector.Space;

/// <summary>
/// Estimates which share of a UnixFS DAG a repository lacks. A missing directory says little, because nearly all below it may be stored
/// for an earlier version. So this class picks bytes that are spread over the content, and follows the links to their leaves. That takes
/// a few hundred requests for content of any size. Not thread-safe.
/// </summary>
/// <param name="isMissingAsync">Returns whether the repository lacks a block.</param>
/// <param name="fetchAsync">Returns a block, which the repository fetches if it lacks it.</param>
/// <param name="maxFetchedBytes">The bytes of fetched nodes after which the sampling ends early.</param>
internal sealed class MissingShareSampler(
    Func<Cid, CancellationToken, Task<bool>> isMissingAsync, Func<Cid, CancellationToken, Task<byte[]>> fetchAsync, ulong maxFetchedBytes)
{
    private const int MaxSamples = 128;
    private const int MaxLinks = 100_000;

    // With steps of the golden ratio, the samples are spread evenly however early they end.
    private const double Step = 0.6180339887498949;

    // A link takes more than this, so a part of a file whose blocks exceed its data by less is a single block.
    private const ulong MaxLeafOverhead = 32;

    private readonly Dictionary<Cid, List<Child>> _children = [];
    private readonly Dictionary<Cid, bool> _wasMissing = [];
    private readonly HashSet<Cid> _linked = [];
    private ulong _fetchedBytes;
    private int _links;
    private double _samples;
    private double _misses;

    /// <summary>The share of the samples that were missing, less twice its standard error.</summary>
    public double MinMissingShare =>
        _samples == 0 ? 0 : Math.Max(0, _misses - (2 * Math.Sqrt(_misses * (1 - (_misses / _samples))))) / _samples;

    /// <summary>Takes the samples. They begin at random, because those of an earlier attempt have left their blocks behind.</summary>
    public async Task SampleAsync(Cid root, Random random, CancellationToken cancellationToken)
    {
        for (var position = random.NextDouble(); _samples < MaxSamples; position = (position + Step) % 1)
        {
            if (await LacksByteAsync(root, position, cancellationToken) is not { } isMissing)
                return;
            _samples++;
            _misses += isMissing ? 1 : 0;
        }
    }

    /// <summary>Returns the child at a position between 0 and 1, and the position within that child.</summary>
    private static (Child Child, double Position) Locate(List<Child> children, double position)
    {
        var (index, offset) = (0, position * children.Sum(static child => child.Size));
        while (index < children.Count - 1 && offset >= children[index].Size)
            offset -= children[index++].Size;
        return (children[index], offset / children[index].Size);
    }

    /// <returns>Null if a limit is reached before the leaf.</returns>
    private async Task<bool?> LacksByteAsync(Cid root, double position, CancellationToken cancellationToken)
    {
        var node = new Child(root, Size: 1, IsLeaf: root.Codec != Multicodec.DagPb, IsRepeated: false);
        while (!node.IsRepeated)
        {
            if (!_wasMissing.TryGetValue(node.Cid, out var isMissing))
                _wasMissing[node.Cid] = isMissing = await isMissingAsync(node.Cid, cancellationToken);
            if (node.IsLeaf)
                return isMissing;
            if (!_children.TryGetValue(node.Cid, out var children))
            {
                if (_fetchedBytes > maxFetchedBytes || _links > MaxLinks)
                    return null;
                var block = await fetchAsync(node.Cid, cancellationToken);
                _fetchedBytes += isMissing ? (ulong)block.Length : 0;
                _children[node.Cid] = children = ReadChildren(node.Cid, block);
                _links += children.Count;
            }

            if (children.Count == 0)
                return isMissing;
            (node, position) = Locate(children, position);
        }

        // Only the first link to a block needs room.
        return false;
    }

    private List<Child> ReadChildren(Cid cid, byte[] block)
    {
        var dataSizes = FileNode.Parse(cid, block)?.Fields.BlockSizes ?? [];
        var children = new List<Child>();
        foreach (var (index, link) in DagPbNode.Decode(block).Links.Index())
        {
            var isLeaf = link.Cid.Codec != Multicodec.DagPb || (index < dataSizes.Count && link.Size - dataSizes[index] <= MaxLeafOverhead);
            children.Add(new(link.Cid, Math.Max(1, link.Size), isLeaf, IsRepeated: !_linked.Add(link.Cid)));
        }

        return children;
    }

    private readonly record struct Child(Cid Cid, double Size, bool IsLeaf, bool IsRepeated);
}
