using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.Takeover;

/// <summary>Merges nodes that v1.1.6 has stored, with all ancestors that are not merged yet.</summary>
internal static class NodeMerger
{
    /// <summary>Merges the nodes.</summary>
    /// <param name="store">The pinset, which nothing else uses.</param>
    /// <param name="nodes">The nodes.</param>
    /// <param name="read">Returns the bytes of a node; null if it has to be fetched from other peers.</param>
    /// <param name="unreadable">Receives entries that are not valid pins.</param>
    /// <param name="cancellationToken">Cancels between two nodes.</param>
    public static void Run(PinStore store, IEnumerable<BlockId> nodes, Func<BlockId, byte[]?> read, UnreadableEntryHandler unreadable, CancellationToken cancellationToken)
    {
        var core = MerkleCrdt.Open(new CrdtStoreReader(store));
        var waiting = new Queue<BlockId>(nodes);
        while (waiting.TryDequeue(out var id))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (read(id) is not { } block)
                continue;
            using var transaction = store.Begin();
            var set = new CrdtTransaction(store.Database, transaction.Batch, transaction.DagKeyPrefix);
            var output = new CrdtOutput();
            core.HeadsReceived(set, [id], output);
            core.BlockArrived(set, id, block, output);
            Commit(transaction, set, output, unreadable);
            foreach (var next in output.Fetches.Where(next => next != id))
                waiting.Enqueue(next);
        }
    }

    /// <summary>Applies the changes of the replicated set to the pinset, and commits both.</summary>
    public static void Commit(PinTransaction transaction, CrdtTransaction set, CrdtOutput output, UnreadableEntryHandler unreadable)
    {
        var writes = new AutomaticWrites(set);
        writes.Resolve(output);
        var projection = new PinProjection();
        projection.Add(output.Changes);
        projection.ApplyTo(transaction, unreadable, writes);
        if (transaction.Batch.Count > 0)
            transaction.Commit(Durability.Buffered);
    }
}
