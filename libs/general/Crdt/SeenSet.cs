using Crdt.States;

namespace Crdt;

/// <summary>
/// The merged nodes: a mark for each, and ranges of stamps. The mark of a stamped node is deleted with its block. During a state merge
/// the incoming set counts too: at once for walks, and for an addition when the merge has passed it.
/// </summary>
internal static class SeenSet
{
    /// <summary>Returns whether a node must not be merged any more.</summary>
    public static bool Contains(ICrdtTransaction store, NodeRef node) =>
        ContainsLocal(store, node) || (StateMerge.IsRunning(store) && ContainsIncoming(store, node));

    /// <summary>Returns whether a node's addition of a key was merged, so that it is removed if it is absent.</summary>
    public static bool ContainsAddition(ICrdtTransaction store, string key, NodeRef node) =>
        ContainsLocal(store, node) || (MergeProgress.Find(store)?.HasPassed(key, node.Id) == true && ContainsIncoming(store, node));

    /// <remarks>A replica with all marks does not rely on stamps being unique.</remarks>
    public static bool ContainsLocal(ICrdtTransaction store, NodeRef node) =>
        store.TryGet(CrdtKeys.Processed(node.Id), out _)
        || (IsInRanges(store, CrdtKeys.Writer(node.Stamp.Writer), node.Stamp) && !BlockHistory.Read(store).IsComplete);

    public static bool ContainsIncoming(ICrdtTransaction store, NodeRef node) =>
        IsInRanges(store, CrdtKeys.Incoming(CrdtKeys.Writer(node.Stamp.Writer)), node.Stamp)
        || store.TryGet(CrdtKeys.Incoming(CrdtKeys.Processed(node.Id)), out _);

    /// <summary>Returns a head, or another node with a mark, with its stamp.</summary>
    public static NodeRef GetRef(ICrdtTransaction store, BlockId id) =>
        store.TryGet(CrdtKeys.Processed(id), out var mark) || store.TryGet(CrdtKeys.Incoming(CrdtKeys.Processed(id)), out mark)
            ? new(id, Stamp.FromBytes(mark))
            : new(id);

    public static void Add(ICrdtTransaction transaction, NodeRef node)
    {
        transaction.Put(CrdtKeys.Processed(node.Id), node.Stamp.ToBytes());
        if (node.Stamp.IsDefined)
            AddRanges(transaction, CrdtKeys.Writer(node.Stamp.Writer), (node.Stamp.Counter, node.Stamp.Counter));
    }

    public static void AddRanges(ICrdtTransaction transaction, byte[] row, params ReadOnlySpan<(long, long)> ranges) =>
        transaction.Put(row, CounterRanges.Unite(transaction.TryGet(row, out var present) ? present : [], ranges));

    private static bool IsInRanges(ICrdtTransaction store, byte[] row, Stamp stamp) =>
        stamp.IsDefined && store.TryGet(row, out var ranges) && CounterRanges.Contains(ranges, stamp.Counter);
}
