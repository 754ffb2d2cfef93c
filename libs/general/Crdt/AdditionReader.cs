namespace Crdt;

/// <summary>The value that one node gave a key.</summary>
public sealed record Addition(BlockId Node, ulong Priority, byte[] Value)
{
    /// <summary>The stamp of the node.</summary>
    public Stamp Stamp { get; init; }

    /// <summary>The order of the merge, in which the greatest wins. The node decides between equal values.</summary>
    public static IComparer<Addition> Rank { get; } = Comparer<Addition>.Create(static (a, b) =>
        a.Priority != b.Priority ? a.Priority.CompareTo(b.Priority)
        : a.Value.AsSpan().SequenceCompareTo(b.Value) is var order and not 0 ? order
        : a.Node.CompareTo(b.Node));
}

/// <summary>Reads all additions of keys, also those that lost the merge. Not thread-safe.</summary>
public sealed class AdditionReader(ICrdtTransaction store)
{
    /// <summary>Returns the additions that are not removed, in constant memory. The key must not change meanwhile.</summary>
    public IEnumerable<Addition> Read(string key) => KeyRecord.Load(store, key).Additions
        .Select(static entry => new Addition(entry.Node.Id, entry.Priority, entry.Value!) { Stamp = entry.Node.Stamp });

    /// <summary>Returns whether a node's addition of a key is neither merged nor removed.</summary>
    public bool IsAwaited(string key, NodeRef node) =>
        !SeenSet.ContainsAddition(store, key, node) && KeyRecord.Load(store, key).Find(node.Id) is null;
}
