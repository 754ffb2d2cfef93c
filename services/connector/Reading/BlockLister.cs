using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Lists the blocks of one stored DAG while reading as few as possible. The upper levels come first, because a changed version mostly
/// links those. Sizes in links decide only what is read, so a false one can shorten the list but add nothing to it. For one use.
/// </summary>
internal sealed class BlockLister(KuboClient kubo, SharedWalks walks)
{
    /// <summary>A request for each block would cost nine times as much as leaving subtrees up to this size to the IPFS daemon.</summary>
    private const ulong MaxSmallBytes = 300 << 10;

    /// <summary>The IPFS daemon sends each line of its list by itself, so a request for a node with this many links is cheaper.</summary>
    private const int MinLinksPerRead = 3;

    /// <summary>If the leaves outweigh the small subtrees by more than this, waiting for their hashes would delay the list.</summary>
    private const int MaxLeafRatio = 8;

    private const int SubtreesPerRequest = 256;
    private const int MaxConcurrentReads = 4;
    private const int PageSize = 4096;

    /// <summary>A leaf has less framing around its data than this, and a single link takes more.</summary>
    private const ulong MaxLeafFraming = 32;

    private readonly HashSet<Cid> _seen = [];
    private readonly Queue<Cid> _large = new();
    private readonly Queue<Cid> _small = new();
    private readonly List<Cid> _found = [];
    private bool _readsSmallNodes = true;
    private double _leafBytes;
    private double _smallBytes;
    private SharedWalks.Walk? _walk;
    private int _walkedBlocks;
    private bool _hasWalkEnded;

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
            if (_large.Count > 0)
                await ReadNodesAsync(_large, cancellationToken);
            else if (!_hasWalkEnded && _leafBytes <= MaxLeafRatio * _smallBytes && (_walk ??= walks.Find(root)) is { } walk)
                await FollowAsync(walk, cancellationToken);
            else
                await ReadSmallAsync(cancellationToken);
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

    /// <summary>Lists the next blocks that the hashing of the root has passed. If that fails, the small subtrees are still read.</summary>
    private async Task FollowAsync(SharedWalks.Walk walk, CancellationToken cancellationToken)
    {
        await walks.WaitAsync(walk, cancellationToken);
        _hasWalkEnded = walk.Ended.IsCompleted;
        var blocks = walk.ListFrom(_walkedBlocks);
        _walkedBlocks += blocks.Count;

        // They are not marked as seen, because their links would then be left out after a failure.
        _found.AddRange(blocks.Where(cid => !_seen.Contains(cid)));
        if (_hasWalkEnded && await walk.Ended)
            _small.Clear();
    }

    /// <summary>Reads the next small subtrees in the way that would have been cheaper for the last ones.</summary>
    private async Task ReadSmallAsync(CancellationToken cancellationToken)
    {
        var count = _readsSmallNodes ? MaxConcurrentReads : SubtreesPerRequest;
        await (_readsSmallNodes ? ReadNodesAsync(_small, cancellationToken) : ReadSubtreesAsync(cancellationToken));
        _readsSmallNodes = _found.Count >= count * MinLinksPerRead;
    }

    private async Task ReadNodesAsync(Queue<Cid> queue, CancellationToken cancellationToken)
    {
        var cids = Take(queue, MaxConcurrentReads);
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
            var isLeaf = link.Cid.Codec == Multicodec.Raw || (index < sizes.Count && link.Size <= sizes[index] + MaxLeafFraming);
            _leafBytes += isLeaf ? link.Size : 0;
            _smallBytes += !isLeaf && link.Size <= MaxSmallBytes ? link.Size : 0;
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
