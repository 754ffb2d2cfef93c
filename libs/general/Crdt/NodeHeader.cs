namespace Crdt;

/// <summary>A node without its changes.</summary>
public readonly record struct NodeHeader(Stamp Stamp, ulong Height, IReadOnlyList<NodeRef> Links)
{
    /// <exception cref="CrdtFormatException">As for <see cref="DagNode.Parse"/>, except for errors in single changes.</exception>
    public static NodeHeader Parse(ReadOnlySpan<byte> block)
    {
        ReadOnlySpan<byte> data = default;
        for (var reader = CrdtProtobuf.Read(block); reader.Next();)
        {
            if (reader is { Field: 1, IsBytes: true })
                data = reader.Bytes;
        }

        var delta = Delta.Parse(data, withChanges: false);
        return new(delta.Stamp, delta.Priority, [.. DagNode.ParseLinks(block).Select((id, i) => new NodeRef(id, delta.GetLinkStamp(i)))]);
    }
}
