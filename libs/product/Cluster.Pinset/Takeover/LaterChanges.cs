using Cluster.Migration;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.Takeover;

/// <summary>
/// Takes over what v1.1.6 has changed since the takeover: users go back to it for a while, and nothing else knows the changes of a peer that is alone.
/// </summary>
internal static class LaterChanges
{
    /// <summary>Stores that the data was taken over, or is not to be.</summary>
    public static void SetHandled(PinStore store, DataFolder data, TakeoverRecord record)
    {
        if (data.Kind == "raft")
            return;
        using var batch = new WriteBatch();
        batch.Put(StateKeys.TakenOver, data.ComputeFingerprint());
        batch.Put(StateKeys.TakenOverDag, record.ToBytes());
        store.Database.Write(batch, Durability.Synced);
    }

    /// <summary>Takes the changes over if there are any.</summary>
    /// <returns>What was done; null if there was nothing to do.</returns>
    public static TakeoverReport? Run(PinStore store, DataFolder data, string keyNamespace, CancellationToken cancellationToken)
    {
        if (data.Kind == "raft")
            return null;
        var handled = store.Database.GetBytes(StateKeys.TakenOver);
        var known = TakeoverRecord.Read(store.Database);
        var hasChanged = handled is not null;
        try
        {
            hasChanged = hasChanged && !handled.AsSpan().SequenceEqual(data.ComputeFingerprint());
            if (!hasChanged && known?.Fits(store) == true)
                return null;
            using var reader = data.Open();
            var source = new CrdtData(reader, keyNamespace);
            var heads = source.ReadHeads().Select(ReplicaTakeover.Parse).ToArray();
            var own = new CrdtStoreReader(store);
            var unmerged = Array.FindAll(heads, head => !MerkleCrdt.IsMerged(own, head));
            var before = store.Totals.Sequence;
            var mayHaveNews = hasChanged || handled is null;
            var isMerged = unmerged.Length == 0 || (mayHaveNews && AreDescendants(own, source, unmerged, cancellationToken));
            if (isMerged)
                NodeMerger.Run(store, unmerged, id => source.ReadBlock(id.ToElementId()), static (_, _) => { }, cancellationToken);
            var isFollowed = !isMerged && hasChanged && TryFollowImport(store, source, heads, known, cancellationToken);
            SetHandled(store, data, new TakeoverRecord(store.Totals.Epoch, isFollowed, heads));
            if (hasChanged && !isMerged && !isFollowed)
                return Warning($"the data of v1.1.6 in {data.Path} has changed, but belongs to another pinset: it is not used");
            var count = store.Totals.Sequence - before;
            var since = isFollowed ? "its import" : "the takeover";
            return count == 0 ? null : new($"took over {count} changes that v1.1.6 has made since {since}, from {data.Path}", IsWarning: false);
        }
        catch (Exception e) when (e is UnreadableDataException or CrdtFormatException or IOException or UnauthorizedAccessException)
        {
            return hasChanged ? Warning($"v1.1.6 has changed the data in {data.Path} since it was taken over, and the changes cannot be read: {e.Message}") : null;
        }
    }

    /// <summary>
    /// Copies the changes of a DAG that shares no node with this peer's, if v1.1.6 has begun it by an import. After a cleanup or an import of this
    /// program the pinset is another one, and the old pins must not come back.
    /// </summary>
    private static bool TryFollowImport(PinStore store, CrdtData source, BlockId[] heads, TakeoverRecord? known, CancellationToken cancellationToken)
    {
        // Without a record: the takeover was the only replacement, and the old DAG would have been recognized.
        var isSamePinset = known?.Fits(store)
            ?? (store.Totals.Sequence < 2 * PinReplacement.SequenceGap && BlockHistory.Read(new CrdtStoreReader(store)).IsComplete);
        BlockId[] seen = [.. (known?.Heads ?? []).Where(head => source.ReadBlock(head.ToElementId()) is not null)];
        if (!isSamePinset || (seen.Length > 0 && !known!.IsFollowed))
            return false;
        var dag = new ImportedDag(store, source);
        dag.FindChanges(heads, seen, cancellationToken);
        if (known is null && !dag.SharesPins)
            return false;
        dag.CopyChanges(cancellationToken);
        return true;
    }

    /// <summary>Whether nodes follow from one that is merged here.</summary>
    private static bool AreDescendants(CrdtStoreReader own, CrdtData source, BlockId[] nodes, CancellationToken cancellationToken)
    {
        var seen = nodes.ToHashSet();
        var waiting = new Stack<BlockId>(nodes);
        while (waiting.TryPop(out var id))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (source.ReadBlock(id.ToElementId()) is not { } block)
                continue;
            foreach (var link in DagNode.ParseLinks(block))
            {
                if (MerkleCrdt.IsMerged(own, link))
                    return true;
                if (seen.Add(link))
                    waiting.Push(link);
            }
        }

        return false;
    }

    private static TakeoverReport Warning(string message) => new(message, IsWarning: true);
}
