using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Finds CIDs that can be pinned without a fetch, and whose pins keep every stored block that can be reached from some roots. They are
/// whole DAGs, and single blocks under their raw CIDs. A walk can be continued with further roots, and does not descend again into what it
/// has seen. Not thread-safe.
/// </summary>
/// <param name="store">The IPFS daemon.</param>
/// <param name="listsSingleBlocks">Whether no DAG counts as whole, so that the IPFS daemon has to decode nothing.</param>
internal sealed class StoredPartsWalk(IKuboStore store, bool listsSingleBlocks = false)
{
    public const int BlocksPerLookup = 100;

    /// <summary>The stored roots and the nodes with links. Leaves are left out, because there are so many.</summary>
    private readonly Dictionary<Cid, bool> _isWhole = [];

    private HashSet<Cid> _missing = [];

    /// <summary>Returns whether all blocks of a root are stored.</summary>
    public static async Task<bool> IsWholeAsync(IKuboStore store, Cid root, CancellationToken cancellationToken) =>
        await FindGapAsync(store, root, cancellationToken) is null;

    /// <summary>Returns null if a root is whole, and otherwise a block that it lacks, or the root if a node cannot be decoded.</summary>
    public static async Task<Cid?> FindGapAsync(IKuboStore store, Cid root, CancellationToken cancellationToken)
    {
        // The walk ends early, because a whole root is its own first part.
        var walk = new StoredPartsWalk(store);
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

    // The stack is explicit, because the author of the content chooses its depth.
    private async IAsyncEnumerable<Cid> WalkAsync(Cid root, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Stack<Node> path = [];
        if ((root.Codec == Multicodec.Raw ? new Node(root, []) : await OpenAsync(root, cancellationToken)) is { } top)
            path.Push(top);
        while (path.TryPeek(out var node))
        {
            if (node.Unvisited.TryDequeue(out var link))
            {
                if (_isWhole.TryGetValue(link, out var isWhole))
                    node.Add(link, isWhole);
                else if (await OpenAsync(link, cancellationToken) is { } child)
                    path.Push(child);
                else
                    AddMissing(node, link);
                continue;
            }

            path.Pop();
            if (path.Count == 0 || !IsNew(node.Cid))
                _isWhole[node.Cid] = node.IsWhole;
            if (path.TryPeek(out var parent))
                parent.Add(node.Cid, node.IsWhole);
            else if (node.IsWhole)
                yield return node.Cid;
            foreach (var part in node.IsWhole ? [] : node.WholeChildren.Append(Cid.CreateV1(Multicodec.Raw, node.Cid.Multihash)))
                yield return part;
        }
    }

    /// <summary>Reads a node and looks up its raw children. Returns null if the node is not stored.</summary>
    private async Task<Node?> OpenAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (await store.ReadStoredNodeAsync(cid, cancellationToken) is not { } stored)
            return null;
        var isRaw = stored.Links.Distinct().ToLookup(static link => link.Codec == Multicodec.Raw);
        var node = new Node(cid, new(isRaw[false])) { IsWhole = stored.IsDecoded && !listsSingleBlocks };
        if (stored.Links.Count > 0)
            _isWhole[cid] = false;
        foreach (var leaves in isRaw[true].Chunk(BlocksPerLookup))
        {
            var found = await store.FindStoredAsync(leaves, cancellationToken);
            node.WholeChildren.AddRange(found);
            foreach (var leaf in leaves.Except(found))
                AddMissing(node, leaf);
        }

        return node;
    }

    private void AddMissing(Node parent, Cid link)
    {
        parent.IsWhole = false;
        _missing.Add(link);
    }

    private sealed record Node(Cid Cid, Queue<Cid> Unvisited)
    {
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
