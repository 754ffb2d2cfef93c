using System.Runtime.CompilerServices;
using Cluster.Connector.Blocks;
using Cluster.Contracts;
using Ipld;

namespace Cluster.Connector.Deletion;

/// <summary>
/// Marks the blocks that one collection must spare. It takes links from the table of blocks, and reads only the nodes that have no row.
/// Marks are never taken back, so marking again costs only what is new. After an exception it must not be used again, because it then
/// counts nodes as walked whose children are not. Not thread-safe.
/// </summary>
/// <param name="kubo">Says which blocks have files.</param>
/// <param name="index">Knows the links.</param>
/// <param name="seed">Chooses the garbage that is spared by mistake.</param>
/// <param name="onReached">Called before a marked block is read, so that its file can return from the trash.</param>
internal sealed class BlockMarker(IOwnKubo kubo, BlockIndex index, long seed, Action<Multihash> onReached) : IDisposable
{
    private readonly FingerprintSet _marked = new(seed);

    /// <summary>
    /// The roots and the nodes with links, for each <see cref="RootKind"/>. These sets are exact and include the codec, because the same
    /// bytes can be a raw leaf in one place and a node in another.
    /// </summary>
    private readonly SeenBlocks[] _walked = [new(index.Table), new(index.Table), new(index.Table)];

    /// <summary>The nodes below a root at which a walk has ended without their links. A fetch continues there.</summary>
    private Dictionary<Cid, RootKind> _gaps = [];

    /// <summary>The number of marked blocks.</summary>
    public long Count => _marked.Count;

    /// <summary>The stored nodes whose links are unknown. Kubo may follow those nevertheless.</summary>
    public HashSet<Multihash> Opaque { get; } = [];

    /// <summary>Returns whether a block must be spared. That is true of very few others too.</summary>
    public bool IsMarked(Multihash hash) => _marked.MayContain(hash);

    /// <summary>Marks all blocks that a root reaches.</summary>
    /// <exception cref="UnknownLinksException">A node is not as its kind of root demands.</exception>
    public ValueTask MarkAsync(Cid root, RootKind kind, CancellationToken cancellationToken) =>
        MarkAsync(root, kind, isRoot: true, cancellationToken);

    /// <summary>Marks below the nodes that have arrived since an earlier walk has missed them.</summary>
    public async Task MarkArrivalsAsync(CancellationToken cancellationToken)
    {
        foreach (var (node, kind) in Interlocked.Exchange(ref _gaps, []))
            await MarkAsync(node, kind, isRoot: false, cancellationToken);
    }

    /// <summary>Lists the blocks that some roots reach, as far as their links are known. It marks nothing.</summary>
    /// <param name="roots">The roots.</param>
    /// <param name="skipsMarked">Whether to leave out the nodes that a mark has walked, with all below them.</param>
    /// <param name="cancellationToken">Cancels the walk.</param>
    public async IAsyncEnumerable<Multihash> ListAsync(
        IEnumerable<Cid> roots, bool skipsMarked, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var seen = new SeenBlocks(index.Table);
        for (Stack<Cid> pending = new(roots); pending.TryPop(out var cid);)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (cid.Codec != Multicodec.Raw && !(skipsMarked && IsWalked(cid, RootKind.Kept))
                && await FindLinksAsync(cid, cancellationToken) is { Count: > 0 } links && seen.Add(cid))
            {
                foreach (var link in links)
                    pending.Push(link);
            }

            yield return cid.Multihash;
        }
    }

    public void Dispose() => Array.ForEach(_walked, static set => set.Dispose());

    // The stack is explicit, because the author of the content chooses its depth.
    private async ValueTask MarkAsync(Cid start, RootKind kind, bool isRoot, CancellationToken cancellationToken)
    {
        // Kubo tells the links of other codecs as JSON, in which a plain map can look like a link.
        for (Stack<(Cid Cid, bool IsSureLink)> pending = new([(start, true)]); pending.TryPop(out var next); isRoot = false)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var cid = next.Cid;
            var isNew = MarkBlock(cid.Multihash);
            if (cid.Codec == Multicodec.Raw || (!isNew && IsWalked(cid, kind)))
                continue;

            // The file is looked for first, so that a node which arrives in between counts as a gap and not as unreadable.
            var row = index.Table.FindRow(cid);
            var isStored = row is not null || IsStored(cid);
            if ((row?.Facts.Links ?? (isStored ? await ReadLinksAsync(cid, cancellationToken) : null)) is not { } links)
            {
                OnUnknownLinks(cid, kind, isStored, next.IsSureLink, isRoot);
                continue;
            }

            if (links.Count > 0 || isRoot)
                _walked[(int)kind].Add(cid);
            var hasOnlyLeaves = row is not null && index.Table.HasOnlyLeaves(cid, row);
            foreach (var link in links)
            {
                if (hasOnlyLeaves)
                    MarkBlock(link.Multihash);
                else
                    pending.Push((link, next.IsSureLink && cid.Codec is Multicodec.DagPb or Multicodec.DagCbor));
            }
        }
    }

    /// <returns>True only if the block is certainly new.</returns>
    private bool MarkBlock(Multihash hash)
    {
        var isNew = _marked.Add(hash);
        onReached(hash);
        return isNew;
    }

    private void OnUnknownLinks(Cid cid, RootKind kind, bool isStored, bool isSureLink, bool isRoot)
    {
        if (kind == RootKind.Pinned || (kind == RootKind.Linked && isStored))
            throw new UnknownLinksException(cid, isDamage: isStored ? IsCorrupt(cid) : isSureLink);
        if (isStored)
            Opaque.Add(cid.Multihash);

        // A root is named again in each mark for as long as it matters, and a peer can have a million that it has yet to fetch.
        if (!isRoot && (!_gaps.TryGetValue(cid, out var known) || kind < known))
            _gaps[cid] = kind;
    }

    /// <summary>A walk that has demanded less does not count, because it may have passed over a missing node.</summary>
    private bool IsWalked(Cid cid, RootKind kind)
    {
        for (var each = RootKind.Pinned; each <= kind; each++)
        {
            if (_walked[(int)each].Contains(cid))
                return true;
        }

        return false;
    }

    private bool IsStored(Cid cid) => cid.Multihash.Code == MultihashCode.Identity || kubo.HasFile(cid.Multihash);

    private bool IsCorrupt(Cid cid) => kubo.ReadFile(cid.Multihash) is { } bytes && BlockHash.Matches(cid, bytes) == false;

    private async ValueTask<IReadOnlyList<Cid>?> FindLinksAsync(Cid cid, CancellationToken cancellationToken) =>
        index.Table.Find(cid)?.Links ?? (IsStored(cid) ? await ReadLinksAsync(cid, cancellationToken) : null);

    private async ValueTask<IReadOnlyList<Cid>?> ReadLinksAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (await index.GetAsync(cid, cancellationToken) is { } facts)
            return facts.IsDecoded ? facts.Links : null;

        // Kubo withholds a block that is on its denylist, but its own collection reads it. Kubo's answer to an error of the disk also
        // counts as a missing block, whereas this read then throws.
        return kubo.ReadFile(cid.Multihash) is { } bytes && BlockHash.Matches(cid, bytes) == true
            ? BlockLinks.Read(cid.Codec, bytes)
            : null;
    }
}
