using System.Text;

namespace Crdt;

/// <summary>The value that one node gave a key.</summary>
public sealed record Addition(BlockId Node, ulong Priority, byte[] Value)
{
    /// <summary>The order of the merge, in which the greatest wins. The node decides between equal values.</summary>
    public static IComparer<Addition> Rank { get; } = Comparer<Addition>.Create(static (a, b) =>
        a.Priority != b.Priority ? a.Priority.CompareTo(b.Priority)
        : a.Value.AsSpan().SequenceCompareTo(b.Value) is var order and not 0 ? order
        : a.Node.CompareTo(b.Node));
}

/// <summary>Reads all additions of keys, also those that lost the merge. Not thread-safe.</summary>
public sealed class AdditionReader(ICrdtTransaction store)
{
    private const int MaxCachedBytes = 4 << 20;

    // Keys that change together were mostly added together.
    private readonly Dictionary<BlockId, byte[]> _blocks = [];
    private int _cachedBytes;

    /// <summary>Returns the merged nodes whose addition of a key is not removed.</summary>
    public IReadOnlyList<BlockId> GetNodes(string key) => KeyValueSet.Find(store, key)?.Additions ?? [];

    /// <summary>Returns whether a node's addition of a key is neither merged nor removed.</summary>
    public bool IsAwaited(string key, BlockId node) =>
        !MerkleCrdt.IsMerged(store, node) && KeyValueSet.Find(store, key)?.EarlyTombstones.Contains(node) != true;

    /// <summary>Returns the addition of one of <see cref="GetNodes"/>, without decoding the node's other keys.</summary>
    /// <exception cref="CrdtFormatException">The block is missing or damaged.</exception>
    public Addition Read(string key, BlockId node)
    {
        var wanted = Encoding.UTF8.GetBytes(key);
        var delta = GetField(GetBlock(node), 1);
        byte[] value = [];
        var reader = new ProtobufReader(delta);
        while (reader.Next())
        {
            // Of several elements with one key the last counts, as in the merge.
            if (reader is { Field: 1, IsBytes: true } && GetField(reader.Bytes, 1).SequenceEqual(wanted))
                value = GetField(reader.Bytes, 3).ToArray();
        }

        return new Addition(node, Delta.ParsePriority(delta), value);
    }

    private static ReadOnlySpan<byte> GetField(ReadOnlySpan<byte> message, int field)
    {
        ReadOnlySpan<byte> found = default;
        var reader = new ProtobufReader(message);
        while (reader.Next())
        {
            if (reader.IsBytes && reader.Field == field)
                found = reader.Bytes;
        }

        return found;
    }

    private byte[] GetBlock(BlockId node)
    {
        if (_blocks.TryGetValue(node, out var block))
            return block;
        if (!store.TryGet(CrdtKeys.Block(node), out block))
            throw new CrdtFormatException($"the merged block {node} is not in the store");
        if ((_cachedBytes += block.Length) > MaxCachedBytes)
        {
            _blocks.Clear();
            _cachedBytes = block.Length;
        }

        return _blocks[node] = block;
    }
}
