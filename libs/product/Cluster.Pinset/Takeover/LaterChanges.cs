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
    public static void SetHandled(PinStore store, DataFolder data)
    {
        if (data.Kind != "raft")
            store.Database.Put(StateKeys.TakenOver, data.ComputeFingerprint(), Durability.Synced);
    }

    /// <summary>Takes the changes over if there are any.</summary>
    /// <returns>What was done; null if there was nothing to do.</returns>
    public static TakeoverReport? Run(PinStore store, DataFolder data, string keyNamespace, CancellationToken cancellationToken)
    {
        if (data.Kind == "raft")
            return null;
        var handled = store.Database.GetBytes(StateKeys.TakenOver);
        try
        {
            if (handled is not null && handled.AsSpan().SequenceEqual(data.ComputeFingerprint()))
                return null;
            using var reader = data.Open();
            var report = Merge(store, new CrdtData(reader, keyNamespace), data, isKnown: handled is not null, cancellationToken);
            SetHandled(store, data);
            return report;
        }
        catch (Exception e) when (e is UnreadableDataException or CrdtFormatException or IOException or UnauthorizedAccessException)
        {
            return handled is null ? null : Warning($"v1.1.6 has changed the data in {data.Path} since it was taken over, and the changes cannot be read: {e.Message}");
        }
    }

    private static TakeoverReport? Merge(PinStore store, CrdtData source, DataFolder data, bool isKnown, CancellationToken cancellationToken)
    {
        var own = new CrdtStoreReader(store);
        var heads = source.ReadHeads().Select(ReplicaTakeover.Parse).Where(head => !MerkleCrdt.IsMerged(own, head)).ToArray();
        if (heads.Length == 0)
            return null;

        // After a cleanup or an import the pinset is another one, and the old pins must not come back.
        if (!AreDescendants(own, source, heads, cancellationToken))
            return isKnown ? Warning($"the data of v1.1.6 in {data.Path} has changed, but belongs to another pinset: it is not used") : null;
        var before = store.Totals.Sequence;
        NodeMerger.Run(store, heads, id => source.ReadBlock(id.ToElementId()), static (_, _) => { }, cancellationToken);
        return new TakeoverReport($"took over {store.Totals.Sequence - before} changes that v1.1.6 has made since the takeover, from {data.Path}", IsWarning: false);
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
