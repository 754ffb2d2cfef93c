using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Lists the blocks of one stored DAG while reading as few as possible. The upper levels come first, because a changed version mostly
/// links those. Sizes in links decide only what is read, so a false one can shorten the list but add nothing to it. For one use.
/// </summary>
internal sealed class BlockLister(KuboClient kubo)
{
    /// <summary>A request for each block would cost nine times as much as leaving subtrees up to this size to the IPFS daemon.</summary>
    private const ulong MaxSmallBytes = 300 << 10;

    private const int SubtreesPerRequest = 256;
    private const int MaxConcurrentReads = 4;
    private const int PageSize = 4096;

    /// <summary>A leaf has less framing around its data than this, and a single link takes more.</summary>
    private const ulong MaxLeafFraming = 32;

    private readonly HashSet<Cid> _seen = [];
    private readonly Queue<Cid> _large = new();
    private readonly Queue<Cid> _small = new();
    private readonly List<Cid> _found = [];

    private bool IsFull => _seen.Count >= DeltaFormat.MaxBlocks;

    /// <summary>Lists up to <see cref="DeltaFormat.MaxBlocks"/> blocks in pages. A step that finds none gives an empty page.</summary>
    /// <exception cref="KuboException">A node is missing or damaged.</exception>
    public async IAsyncEnumerable<Cid[]> ListAsync(
        Cid root, bool linksOnlyLeaves, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Add(root, queue: null);
        _large.Enqueue(root);
        do
        {
            await (_large.Count > 0 ? ReadNodesAsync(cancellationToken) : ReadSubtreesAsync(cancellationToken));
            foreach (var page in _found.Chunk(PageSize).DefaultIfEmpty([]))
                yield return page;
            _found.Clear();
        }
        while (!linksOnlyLeaves && !IsFull && _large.Count + _small.Count > 0);
    }

    private static Cid[] Take(Queue<Cid> queue, int count) =>
        [.. Enumerable.Range(0, Math.Min(count, queue.Count)).Select(_ => queue.Dequeue())];

    /// <summary>Returns the bytes of file content below each link; nothing if the node is no part of a file.</summary>
    private static IReadOnlyList<ulong> ReadContentSizes(DagPbNode node)
    {
        try
        {
            return UnixFsNode.Decode((node.Data ?? default).Span).BlockSizes;
        }
        catch (IpldDecodeException)
        {
            // A dag-pb node need not be UnixFS.
            return [];
        }
    }

    private async Task ReadNodesAsync(CancellationToken cancellationToken)
    {
        var cids = Take(_large, MaxConcurrentReads);
        var blocks = await Task.WhenAll(cids.Select(cid => kubo.ReadLocalBlockAsync(cid, cancellationToken)));
        foreach (var (cid, block) in cids.Zip(blocks))
        {
            if (block is null || BlockHash.Matches(cid, block) == false)
                throw new InvalidKuboResponseException($"the block {cid} is missing or damaged");
            AddLinks(cid, block);
        }
    }

    private async Task ReadSubtreesAsync(CancellationToken cancellationToken)
    {
        await foreach (var cid in kubo.ListReferencesAsync(Take(_small, SubtreesPerRequest), cancellationToken).TakeWhile(_ => !IsFull))
            Add(cid, queue: null);
    }

    private void AddLinks(Cid cid, byte[] block)
    {
        var links = BlockLinks.Read(cid.Codec, block) ?? [];
        if (cid.Codec != Multicodec.DagPb || links.Count == 0)
        {
            foreach (var link in links)
                Add(link, _large);
            return;
        }

        var node = DagPbNode.Decode(block);
        var sizes = ReadContentSizes(node);
        foreach (var (index, link) in node.Links.Index())
        {
            var isLeaf = index < sizes.Count && link.Size <= sizes[index] + MaxLeafFraming;
            Add(link.Cid, isLeaf ? null : link.Size <= MaxSmallBytes ? _small : _large);
        }
    }

    /// <summary>Lists a block, and queues it for reading if it may have links.</summary>
    private void Add(Cid cid, Queue<Cid>? queue)
    {
        if (IsFull || cid.Bytes.Length > DeltaFormat.MaxCidBytes || !_seen.Add(cid))
            return;
        _found.Add(cid);
        if (cid.Codec is Multicodec.DagPb or Multicodec.DagCbor)
            queue?.Enqueue(cid);
    }
}
