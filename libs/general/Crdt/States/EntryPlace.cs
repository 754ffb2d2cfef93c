namespace Crdt.States;

/// <summary>A place in the order of all entries.</summary>
/// <param name="Row">The key of a <see cref="KeyRecord"/> in the store.</param>
/// <param name="Node">The node of the entry.</param>
internal readonly record struct EntryPlace(byte[] Row, BlockId Node)
{
    public static EntryPlace Start => new([], default);

    public static EntryPlace End => new([byte.MaxValue], default);

    public bool HasSameKey(EntryPlace other) => Row.AsSpan().SequenceEqual(other.Row);

    public int CompareTo(EntryPlace other) =>
        Row.AsSpan().SequenceCompareTo(other.Row) is not 0 and var order ? order : Node.CompareTo(other.Node);
}
