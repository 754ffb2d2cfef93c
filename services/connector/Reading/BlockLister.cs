using System.Runtime.CompilerServices;
using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Contracts;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Lists the blocks of one stored DAG from the table, and reads as few of the others as possible. The upper levels come first, because a
/// changed version mostly links those. Sizes in links decide only what is read, so a false one can shorten the list but add nothing to it.
/// For one use.
/// </summary>
internal sealed class BlockLister(KuboClient kubo, IBlockStore store, BlockTable table) : IDisposable
{
    /// <summary>A request for each block would cost nine times as much as leaving subtrees up to this size to the IPFS daemon.</summary>
    private const ulong MaxSmallBytes = 300 << 10;

    /// <summary>The IPFS daemon sends each line of its list by itself, so a request for a node with this many links is cheaper.</summary>
    private const int MinLinksPerRead = 3;

    /// <summary>With more waiting nodes than this, the newest go first, so that a wide DAG takes no more memory.</summary>
    private const int MaxQueued = 50_000;

    private const int SubtreesPerRequest = 256;
    private const int RequestsPerStep = 4;
    private const int CheapReadsPerStep = 256;
    private const int PageSize = 4096;

    /// <summary>A leaf has less framing around its data than this, and a single link takes more.</summary>
    private const ulong MaxLeafFraming = 32;

    private readonly SeenBlocks _seen = new(table);
    private readonly LinkedList<Cid> _large = [];
    private readonly LinkedList<Cid> _small = [];
    private readonly List<Cid> _found = [];
    private bool _readsSmallNodes = true;

    private bool IsFull => _seen.Count >= DeltaFormat.MaxBlocks;

    /// <summary>Lists up to <see cref="DeltaFormat.MaxBlocks"/> blocks in pages. A step that finds none gives an empty page.</summary>
    /// <exception cref="KuboException">A node is missing or damaged.</exception>
    public async IAsyncEnumerable<Cid[]> ListAsync(
        Cid root, bool linksOnlyLeaves, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Add(root, queue: null);
        _large.AddLast(root);
        do
        {
            if (_large.Count > 0 && _small.Count < MaxQueued)
                await ReadNodesAsync(_large, cancellationToken);
            else
                await ReadSmallAsync(cancellationToken);
            foreach (var page in _found.Chunk(PageSize).DefaultIfEmpty([]))
                yield return page;
            _found.Clear();
        }
        while (!linksOnlyLeaves && !IsFull && _large.Count + _small.Count > 0);
    }

    public void Dispose() => _seen.Dispose();

    private static Cid TakeNext(LinkedList<Cid> queue)
    {
        var next = queue.Count > MaxQueued ? queue.Last! : queue.First!;
        queue.Remove(next);
        return next.Value;
    }

    /// <summary>Returns the next nodes that must be read. Meanwhile it lists the links of those that the table knows.</summary>
    private Cid[] Take(LinkedList<Cid> queue, int count)
    {
        List<Cid> unknown = [];
        for (var known = 0; queue.Count > 0 && unknown.Count < count && known < PageSize && _found.Count < PageSize; known++)
        {
            var cid = TakeNext(queue);
            if (!TryAddKnownLinks(cid))
                unknown.Add(cid);
        }

        return [.. unknown];
    }

    /// <summary>A row does not say which of its links are leaves, so it saves a read only if its children have rows too.</summary>
    private bool TryAddKnownLinks(Cid cid)
    {
        if (table.Find(cid) is not { } facts)
            return false;
        List<bool> areLeaves = [];
        foreach (var link in facts.Links)
        {
            if ((link.Codec == Multicodec.Raw ? 0 : table.Find(link)?.Links.Count) is not { } links)
                return false;
            areLeaves.Add(links == 0);
        }

        foreach (var (link, isLeaf) in facts.Links.Zip(areLeaves))
            Add(link, isLeaf ? null : _large);
        return true;
    }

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

    /// <summary>Reads the next small subtrees in the way that would have been cheaper for the last ones.</summary>
    private async Task ReadSmallAsync(CancellationToken cancellationToken)
    {
        var count = _readsSmallNodes ? RequestsPerStep : SubtreesPerRequest;
        await (_readsSmallNodes ? ReadNodesAsync(_small, cancellationToken) : ReadSubtreesAsync(cancellationToken));
        _readsSmallNodes = store.ReadsCheaply || _found.Count >= count * MinLinksPerRead;
    }

    private async Task ReadNodesAsync(LinkedList<Cid> queue, CancellationToken cancellationToken)
    {
        var cids = Take(queue, store.ReadsCheaply ? CheapReadsPerStep : RequestsPerStep);
        await store.ReadAsync(cids, OnBlock, cancellationToken);

        Task OnBlock(StoredBlock block)
        {
            var cid = cids[block.Index];
            if (block.State != LocalBlockState.Read || BlockHash.Matches(cid, block.Data.Span) == false)
                throw new InvalidKuboResponseException($"the block {cid} is missing or damaged");
            AddLinks(cid, block.Data.Span);
            return Task.CompletedTask;
        }
    }

    private async Task ReadSubtreesAsync(CancellationToken cancellationToken)
    {
        if (Take(_small, SubtreesPerRequest) is not { Length: > 0 } roots)
            return;
        await foreach (var cid in kubo.ListReferencesAsync(roots, cancellationToken).TakeWhile(_ => !IsFull))
            Add(cid, queue: null);
    }

    private void AddLinks(Cid cid, ReadOnlySpan<byte> block)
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
            Add(link.Cid, isLeaf ? null : link.Size <= MaxSmallBytes ? _small : _large);
        }
    }

    /// <summary>Lists a block, and queues it for reading if it may have links.</summary>
    private void Add(Cid cid, LinkedList<Cid>? queue)
    {
        if (IsFull || cid.Bytes.Length > DeltaFormat.MaxCidBytes || !_seen.Add(cid))
            return;
        _found.Add(cid);
        if (cid.Codec is Multicodec.DagPb or Multicodec.DagCbor)
            queue?.AddLast(cid);
    }
}
