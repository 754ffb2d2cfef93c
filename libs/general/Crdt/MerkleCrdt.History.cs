using Crdt.States;

namespace Crdt;

/// <content>Deletes old blocks, and merges the state of a replica that has done so.</content>
public sealed partial class MerkleCrdt
{
    private Stamp _lastStamp;

    // No stored block is lower. Scans begin here, because a store skips deleted keys one by one.
    private ulong _minHeight;

    /// <summary>Whether a state is merged in part. Keys that were written together may then be apart.</summary>
    public bool IsMergingState { get; private set; }

    /// <summary>Whether the owner is fetching a state that holds missing nodes.</summary>
    public bool IsExpectingState { get; set; }

    /// <summary>Whether older changes are on their way. A block that could not be had does not count: it may never come.</summary>
    public bool IsCatchingUp => IsMergingState || IsExpectingState || (_missing.Count > 0 && !IsDirty);

    /// <summary>The id in the stamps of new nodes; it must never have been used. Without one, nodes are those of go-ds-crdt.</summary>
    public Guid Writer
    {
        get => _lastStamp.Writer;
        set => _lastStamp = new Stamp(value, 0);
    }

    /// <summary>The prefixes of the keys that <see cref="Trim"/> deletes.</summary>
    public static byte[] GetHistoryPrefixes() => [.. CrdtKeys.Marks, .. CrdtKeys.BlocksByHeight, .. CrdtKeys.Blocks];

    /// <summary>Deletes some of the lowest blocks below a height while all have more than a size. Heads and roots stay.</summary>
    /// <returns>The deleted bytes; 0 if there is no more to delete.</returns>
    public long Trim(ICrdtTransaction transaction, long maxBytes, ulong belowHeight) => IsMergingState
        ? 0
        : BlockHistory.Trim(transaction, maxBytes, ref _minHeight, belowHeight, id => _heads.ContainsKey(id) || _roots.ContainsKey(id));

    /// <summary>Begins to merge a state whose pages are all staged. From its commit on, the merge needs no other replica.</summary>
    /// <exception cref="InvalidOperationException">The pages are not staged.</exception>
    public void BeginStateMerge(ICrdtTransaction transaction, int pages, CrdtOutput output)
    {
        var frontier = Frontier.Read(transaction).Unite(transaction, StateMerge.ReadFrontier(transaction, pages));
        StateMerge.Begin(transaction, pages);
        IsMergingState = true;
        _minHeight = 0;
        ClearFrontier(transaction);
        foreach (var (node, height) in frontier.Tips)
            SetHead(transaction, node.Id, height);
        _announced.RemoveWhere(id => IsMerged(transaction, id));
        _adoptable.Clear();
        if (frontier.Missing.Count == 0)
            return;

        // All tips are heads now, so the walks need only a root that changes no head.
        var top = _heads.MaxBy(static head => head.Value);
        var root = _roots[top.Key] = new PendingRoot { Height = top.Value, HasParent = true };
        transaction.Put(CrdtKeys.Root(top.Key), root.Encode());
        foreach (var link in frontier.Missing)
            AddMissing(transaction, link, top.Key, output);
    }

    /// <summary>Merges a bounded part of the state. Nodes may be written and merged between two calls.</summary>
    public void ContinueStateMerge(ICrdtTransaction transaction, CrdtOutput output, int maxBytes = StateSource.PageBytes)
    {
        IsMergingState = StateMerge.Continue(transaction, output, maxBytes);
        if (!IsMergingState)
            output.Broadcast.AddRange(HeadsToBroadcast);
    }

    private void ClearFrontier(ICrdtTransaction transaction)
    {
        var rows = _heads.Keys.Select(CrdtKeys.Head).Concat(_roots.Keys.Select(CrdtKeys.Root));
        foreach (var row in rows.Concat(_missing.Keys.Select(CrdtKeys.MissingBlock)))
            transaction.Delete(row);
        _heads.Clear();
        _roots.Clear();
        _missing.Clear();
        MarkClean(transaction);
    }

    private Delta BuildDelta(ICrdtTransaction store, DeltaBuilder builder)
    {
        var priority = ChoosePriority(store, builder);
        if (Writer == Guid.Empty)
            return builder.Build(priority, default, []);
        _lastStamp = new Stamp(Writer, _lastStamp.Counter + 1);
        return builder.Build(priority, _lastStamp, [.. _heads.Keys.Select(head => SeenSet.GetRef(store, head).Stamp)]);
    }

    /// <summary>Returns a priority above the heads, and above the values that a new node replaces.</summary>
    /// <remarks>
    /// A walk merges its highest nodes first, and its root is no head until it has reached a known node. Meanwhile a key can have a value
    /// above all heads. go-ds-crdt looks only at the heads, so it accepts a write for such a key that has no effect.
    /// </remarks>
    private ulong ChoosePriority(ICrdtTransaction store, DeltaBuilder builder) =>
        1 + (_roots.Count == 0 ? MaxHeight : builder.AddedKeys.Select(key => GetPriority(store, key)).Append(MaxHeight).Max());
}
