using System.Runtime.CompilerServices;
using Cluster.Connector.Blocks;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Finds CIDs that can be pinned without a fetch, and whose pins keep every stored block that can be reached from some roots. They are
/// whole DAGs, and single blocks under their raw CIDs. A walk can be continued with further roots, and does not descend again into what it
/// has seen. Not thread-safe.
/// </summary>
/// <param name="store">The IPFS daemon, which alone says whether a block is stored.</param>
/// <param name="table">Gives the links of the nodes that it knows.</param>
/// <param name="listsSingleBlocks">Whether no DAG counts as whole, so that the IPFS daemon has to decode nothing.</param>
internal sealed class StoredPartsWalk(IKuboStore store, BlockTable table, bool listsSingleBlocks = false)
{
    public const int BlocksPerLookup = 100;

    /// <summary>The stored roots and the nodes with links. Leaves are left out, because there are so many.</summary>
    private readonly Dictionary<Cid, bool> _isWhole = [];

    private HashSet<Cid> _missing = [];

    /// <summary>Returns null if a root is whole, and otherwise a block that it lacks, or the root if a node cannot be decoded.</summary>
    public static async Task<Cid?> FindGapAsync(IKuboStore store, BlockTable table, Cid root, CancellationToken cancellationToken)
    {
        // The walk ends early, because a whole root is its own first part.
        var walk = new StoredPartsWalk(store, table);
        var parts = walk.ListAsync(new[] { root }.ToAsyncEnumerable(), cancellationToken);
        return await parts.Take(1).AnyAsync(part => part == root, cancellationToken) ? null : walk._missing.FirstOrDefault(root);
    }

    /// <summary>Returns the missing blocks that stored ones link to. A fetch continues there, so the next walk must too.</summary>
    public HashSet<Cid> TakeMissing() => Interlocked.Exchange(ref _missing, []);

    /// <summary>Lists the parts that earlier calls have not listed.</summary>
    public async IAsyncEnumerable<Cid> ListAsync(IAsyncEnumerable<Cid> roots, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var chunk in roots.Where(IsNew).Chunk(BlocksPerLookup).WithCancellation(cancellationToken))
        {
            foreach (var root in (await store.FindStoredAsync(chunk, cancellationToken)).Where(IsNew))
            {
                await foreach (var part in WalkAsync(root, cancellationToken))
                    yield return part;
            }
        }
    }

    private bool IsNew(Cid cid) => !_isWhole.ContainsKey(cid);

    private async IAsyncEnumerable<Cid> WalkAsync(Cid root, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var (node, parent) in DagWalk.RunAsync(root, cid => OpenAsync(cid, cancellationToken), cancellationToken))
        {
            parent?.Add(node.Cid, node.IsWhole);
            if (!node.IsOpened)
                continue;
            if (parent is null || !IsNew(node.Cid))
                _isWhole[node.Cid] = node.IsWhole;
            if (parent is null && node.IsWhole)
                yield return node.Cid;
            foreach (var part in node.IsWhole ? [] : node.WholeChildren.Append(Cid.CreateV1(Multicodec.Raw, node.Cid.Multihash)))
                yield return part;
        }
    }

    /// <summary>Finds the links of a node, and looks up those of its children that are known to have none.</summary>
    private async ValueTask<Node> OpenAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (_isWhole.TryGetValue(cid, out var isWhole))
            return new(cid, []) { IsWhole = isWhole };
        if (cid.Codec == Multicodec.Raw)
            return new(cid, []) { IsOpened = true };
        if (await ReadAsync(cid, cancellationToken) is not { } stored)
        {
            _missing.Add(cid);
            return new(cid, []) { IsWhole = false };
        }

        var isLeaf = stored.Links.Distinct()
            .ToLookup(link => link.Codec == Multicodec.Raw || (!listsSingleBlocks && table.Find(link) is { Links.Count: 0 }));
        var node = new Node(cid, [.. isLeaf[false]]) { IsOpened = true, IsWhole = stored.IsDecoded && !listsSingleBlocks };
        if (stored.Links.Count > 0)
            _isWhole[cid] = false;
        foreach (var leaves in isLeaf[true].Chunk(BlocksPerLookup))
        {
            var found = await store.FindStoredAsync(leaves, cancellationToken);
            node.WholeChildren.AddRange(found);
            node.IsWhole &= found.Length == leaves.Length;
            _missing.UnionWith(leaves.Except(found));
        }

        return node;
    }

    /// <summary>Returns null if the node is not stored.</summary>
    private async Task<StoredNode?> ReadAsync(Cid cid, CancellationToken cancellationToken) => table.Find(cid) is { } facts
        ? (await store.FindStoredAsync([cid], cancellationToken)).Length > 0 ? new(facts.Links) : null
        : await store.ReadStoredNodeAsync(cid, cancellationToken);

    private sealed class Node(Cid cid, IReadOnlyList<Cid> links) : WalkedBlock(cid, links)
    {
        /// <summary>False for a node that is missing or was walked before.</summary>
        public bool IsOpened { get; init; }

        public bool IsWhole { get; set; } = true;

        public List<Cid> WholeChildren { get; } = [];

        public void Add(Cid child, bool isWhole)
        {
            IsWhole &= isWhole;
            if (isWhole)
                WholeChildren.Add(child);
        }
    }
}
