using Cluster.Migration;
using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.Takeover;

/// <summary>
/// Copies the replicated set of v1.1.6 with its whole DAG, so that the peer continues as the same replica: it has no new additions of its own that would
/// bring back what other peers have unpinned in the meantime, and it can unpin what was pinned before.
/// </summary>
internal sealed class ReplicaTakeover : IDisposable
{
    private const long BytesPerWrite = 4 << 20;

    private readonly PinStore _store;
    private readonly PinReplacement _pins;
    private readonly WriteBatch _batch = new();
    private readonly CrdtTransaction _set;
    private readonly UnreadableEntryHandler _unreadable;
    private readonly HashSet<BlockId> _unfinished = [];

    private ReplicaTakeover(PinStore store, UnreadableEntryHandler unreadable)
    {
        _store = store;
        _unreadable = unreadable;
        _pins = store.BeginReplacement();
        _set = new CrdtTransaction(store.Database, _batch, _pins.DagKeyPrefix);
    }

    /// <summary>Replaces the state of a store, which nothing else uses, by the replicated set.</summary>
    /// <exception cref="UnreadableDataException">The set is damaged.</exception>
    public static void Run(PinStore store, CrdtData source, UnreadableEntryHandler unreadable, CancellationToken cancellationToken)
    {
        using var takeover = new ReplicaTakeover(store, unreadable);
        try
        {
            takeover.CopyNodes(source, cancellationToken);
            takeover.CopyKeys(source, cancellationToken);
            takeover.Write(always: true);
            takeover._pins.Finish();
            takeover.MergeStoredNodes(cancellationToken);
        }
        catch (CrdtFormatException e)
        {
            throw new UnreadableDataException($"the replicated set is damaged: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        try
        {
            _pins.Dispose();
        }
        finally
        {
            _batch.Dispose();
        }
    }

    /// <summary>Reads the id of a node.</summary>
    internal static BlockId Parse(string id) =>
        BlockId.TryFromElementId(id, out var block) ? block : throw new UnreadableDataException($"the replicated set has a node with the unknown id {id}");

    private void CopyNodes(CrdtData source, CancellationToken cancellationToken)
    {
        var merged = 0L;
        foreach (var id in source.ReadMerged())
        {
            cancellationToken.ThrowIfCancellationRequested();
            StoredReplica.PutMerged(_set, Parse(id));
            merged++;
            Write();
        }

        var missing = new Dictionary<BlockId, (BlockId Parent, ulong Height)>();
        foreach (var (text, bytes) in source.ReadBlocks())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var id = Parse(text);
            StoredReplica.PutBlock(_set, id, bytes);
            if (MerkleCrdt.IsMerged(_set, id))
            {
                merged--;
                var (stamp, height, links) = NodeHeader.Parse(bytes);
                if (stamp.IsDefined)
                    StoredReplica.PutMerged(_set, id, stamp);
                foreach (var (link, _) in links)
                {
                    if (!MerkleCrdt.IsMerged(_set, link))
                        missing.TryAdd(link, (id, height));
                }
            }

            Write();
        }

        if (merged != 0)
            throw new UnreadableDataException($"{merged} nodes of the replicated set are missing");
        Write(always: true);
        foreach (var head in source.ReadHeads().Select(Parse).Concat(missing.Count > 0 ? FindRoots(source) : []))
        {
            if (!MerkleCrdt.TryGetBlock(_set, head, out var block))
                throw new UnreadableDataException($"the head {head} of the replicated set is missing");

            // The recorded height of a head can be wrong after a repair by v1.1.6.
            StoredReplica.PutHead(_set, head, NodeHeader.Parse(block).Height);
        }

        foreach (var (link, (parent, height)) in missing)
            StoredReplica.PutMissing(_set, link, parent, height);
    }

    /// <summary>Finds merged nodes that no other one links to. v1.1.6 forgets them as heads if a node below them could not be fetched.</summary>
    private HashSet<BlockId> FindRoots(CrdtData source)
    {
        var roots = source.ReadMerged().Select(Parse).ToHashSet();
        foreach (var (id, bytes) in source.ReadBlocks())
        {
            if (MerkleCrdt.IsMerged(_set, Parse(id)))
                roots.ExceptWith(DagNode.ParseLinks(bytes));
        }

        return roots;
    }

    private void CopyKeys(CrdtData source, CancellationToken cancellationToken)
    {
        var hasAutomaticWrites = false;
        foreach (var key in source.ReadKeys())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var removals = key.Removals.Select(Parse).ToHashSet();
            var additions = key.Additions.Select(Parse).Where(id => !removals.Contains(id)).ToList();
            _unfinished.UnionWith(additions.Where(id => !MerkleCrdt.IsMerged(_set, id)));
            StoredReplica.PutKey(_set, key.Key, key.Value, key.Priority, additions, removals);
            if (BasedOnCodec.Read(key.Value) is null)
                AddPin(key.Key, key.Value);
            else
                hasAutomaticWrites = true;
            Write();
        }

        FormatMigration.Run(_set, () =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            Write();
        });
        if (!hasAutomaticWrites)
            return;

        // These depend on the additions that lost, which the migration has read.
        var writes = new AutomaticWrites(_set);
        foreach (var (key, _) in MerkleCrdt.All(_set).Where(static entry => BasedOnCodec.Read(entry.Value) is not null))
        {
            cancellationToken.ThrowIfCancellationRequested();
            AddPin(key, writes.Resolve(key));
            Write();
        }
    }

    private void AddPin(string key, byte[]? value)
    {
        if (value is null)
            return;
        if (CrdtPinEntry.TryRead(key, value, out _, out var pin, out var error))
            _pins.Add(pin!);
        else
            _unreadable(key, error);
    }

    /// <summary>
    /// Merges nodes that v1.1.6 has stored but not merged when it was killed, as it does at its next start. No other peer may have them.
    /// </summary>
    private void MergeStoredNodes(CancellationToken cancellationToken)
    {
        var reader = new CrdtStoreReader(_store);
        NodeMerger.Run(_store, [.. MerkleCrdt.Open(reader).Missing, .. _unfinished], Read, _unreadable, cancellationToken);
        byte[]? Read(BlockId id)
        {
            if (!MerkleCrdt.TryGetBlock(reader, id, out var block) && _unfinished.Contains(id))
                throw new UnreadableDataException($"the node {id} of the replicated set is missing");
            return block;
        }
    }

    private void Write(bool always = false)
    {
        if (_batch.SizeInBytes < BytesPerWrite && !always)
            return;
        _store.Database.Write(_batch, Durability.Buffered);
        _batch.Clear();
        _set.Written();
    }
}
