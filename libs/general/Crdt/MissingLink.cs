namespace Crdt;

/// <summary>A node that is not merged, and a merged one that links to it.</summary>
public readonly record struct MissingLink(NodeRef Node, NodeRef Parent)
{
    /// <summary>Returns those of a replica.</summary>
    public static IEnumerable<MissingLink> ReadAll(ICrdtTransaction store) => store.Scan(CrdtKeys.Missing.ToArray()).Select(static row =>
        row.Value.Length > BlockId.DigestLength ? Parse(row.Value.AsSpan(BlockId.DigestLength)) : new(new(CrdtKeys.Id(row.Key)), default));

    /// <exception cref="CrdtFormatException">The bytes are something else.</exception>
    public static MissingLink Parse(ReadOnlySpan<byte> bytes) => bytes is [var length, .. var rest] && length <= rest.Length
        ? new(NodeRef.Parse(rest[..length]), NodeRef.Parse(rest[length..]))
        : throw new CrdtFormatException("a missing link is malformed");

    public byte[] ToBytes() => [(byte)Node.Length, .. Node.ToBytes(), .. Parent.ToBytes()];

    /// <summary>Returns whether a replica waits for the node.</summary>
    public bool IsMissingIn(ICrdtTransaction store) => store.TryGet(CrdtKeys.MissingBlock(Node.Id), out _);

    /// <summary>Returns whether a replica has merged the node. The parent tells if the link has no stamp.</summary>
    public bool IsMergedIn(ICrdtTransaction store) =>
        SeenSet.Contains(store, Node) || (SeenSet.Contains(store, Parent) && !IsMissingIn(store));

    internal void Write(ICrdtTransaction transaction, BlockId root) =>
        transaction.Put(CrdtKeys.MissingBlock(Node.Id), [.. new NodeRef(root).ToBytes(), .. ToBytes()]);
}
