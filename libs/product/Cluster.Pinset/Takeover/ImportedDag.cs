using Cluster.Migration;
using Cluster.Pinset.CrdtStore;
using Crdt;

namespace Cluster.Pinset.Takeover;

/// <summary>
/// A DAG that v1.1.6 has begun with <c>state import</c>. Merging it would bring back what was removed here since the export, and its
/// removals would not match the additions of this peer's DAG. So only its later changes are copied, as new writes of this peer.
/// </summary>
internal sealed class ImportedDag(PinStore store, CrdtData source)
{
    private const int KeysPerNode = 1000;

    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);

    /// <summary>Whether the import has a pin that this pinset has or has had, as an export of this peer does.</summary>
    public bool SharesPins { get; private set; }

    /// <summary>Finds the keys that have changed after the import.</summary>
    /// <param name="heads">The present heads.</param>
    /// <param name="copied">The heads up to which an earlier start has copied the changes.</param>
    /// <param name="cancellationToken">Cancels between two nodes.</param>
    /// <exception cref="UnreadableDataException">A node is missing.</exception>
    public void FindChanges(IReadOnlyList<BlockId> heads, IReadOnlyList<BlockId> copied, CancellationToken cancellationToken)
    {
        var seen = new HashSet<BlockId>();
        Walk(copied, seen, cancellationToken);

        // v1.1.6 writes an import as a chain of nodes, and begins the next one only when the last exceeds the maximum size.
        var overflowed = new HashSet<BlockId>();
        foreach (var (id, _) in Walk(heads, seen, cancellationToken).OrderBy(static node => node.Height))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var node = Read(id);
            var isImport = node.Delta.Tombstones.Count == 0 && node.Links.All(overflowed.Contains);
            if (isImport && node.Delta.Size > Delta.MaxSize)
                overflowed.Add(id);
            var keys = node.Delta.Elements.Select(static element => element.Key);
            SharesPins |= isImport && keys.Any(IsKnown);

            // After a cleanup or the import of an empty file, the first node is an ordinary pin.
            if (!isImport || (node is { Links: [], Delta.Elements: [var only] } && !IsKnown(only.Key)))
                _changed.UnionWith(keys.Concat(node.Delta.Tombstones.Select(static tombstone => tombstone.Key)));
        }
    }

    /// <summary>Gives each changed key the value that it has in v1.1.6, or removes it.</summary>
    public void CopyChanges(CancellationToken cancellationToken)
    {
        var core = MerkleCrdt.Open(new CrdtStoreReader(store));
        foreach (var keys in source.ReadKeys().Where(key => _changed.Contains(key.Key)).Chunk(KeysPerNode))
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var transaction = store.Begin();
            var set = new CrdtTransaction(store.Database, transaction.Batch, transaction.DagKeyPrefix);
            var output = new CrdtOutput();
            var writer = new DagNodeWriter(core, set, output);
            foreach (var key in keys)
            {
                if (key.Value is null || !key.Additions.Except(key.Removals).Any())
                    writer.Remove(key.Key);
                else if (!key.Value.AsSpan().SequenceEqual(MerkleCrdt.Get(set, key.Key)))
                    writer.Put(key.Key, key.Value);
            }

            writer.Flush();
            NodeMerger.Commit(transaction, set, output, static (_, _) => { });
        }
    }

    private bool IsKnown(string key) =>
        CrdtPinEntry.TryParse(key, out var cid)
        && (store.Contains(cid) || MerkleCrdt.Get(new CrdtStoreReader(store), key) is not null || store.History.HasRecord(cid));

    private DagNode Read(BlockId id) => DagNode.Parse(
        source.ReadBlock(id.ToElementId()) ?? throw new UnreadableDataException($"the node {id} of the replicated set is missing"));

    /// <summary>Returns the given nodes and their ancestors, except those that were seen before.</summary>
    private List<(BlockId Id, ulong Height)> Walk(IEnumerable<BlockId> from, HashSet<BlockId> seen, CancellationToken cancellationToken)
    {
        var found = new List<(BlockId, ulong)>();
        var waiting = new Stack<BlockId>(from);
        while (waiting.TryPop(out var id))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!seen.Add(id))
                continue;
            var node = Read(id);
            found.Add((id, node.Delta.Priority));
            foreach (var link in node.Links)
                waiting.Push(link);
        }

        return found;
    }
}
