using System.Buffers;
using Ipld;

namespace Crdt.States;

/// <summary>The edges of a replica's DAG: merged nodes that no merged node links to, and links to nodes that are not merged.</summary>
internal sealed record Frontier(List<(NodeRef Node, ulong Height)> Tips, List<MissingLink> Missing)
{
    public static Frontier Read(ICrdtTransaction store)
    {
        var core = MerkleCrdt.Open(store);
        var tips = core.HeadsToBroadcast.Select(id => (SeenSet.GetRef(store, id), core.GetHeight(id)));
        return new([.. tips], [.. MissingLink.ReadAll(store)]);
    }

    public static Frontier Parse(ReadOnlySpan<byte> page)
    {
        var (frontier, height) = (new Frontier([], []), 0UL);
        for (var reader = CrdtProtobuf.Read(page[1..]); reader.Next();)
        {
            if (reader.Field == 1)
                height = reader.Number;
            else if (reader.Field == 2)
                frontier.Tips.Add((NodeRef.Parse(reader.Bytes), height));
            else
                frontier.Missing.Add(MissingLink.Parse(reader.Bytes));
        }

        return frontier;
    }

    public byte[] ToPage()
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var (node, height) in Tips)
        {
            ProtobufEncoder.Number(output, 1, height);
            ProtobufEncoder.Bytes(output, 2, node.ToBytes());
        }

        foreach (var link in Missing)
            ProtobufEncoder.Bytes(output, 3, link.ToBytes());
        return [(byte)PageKind.Frontier, .. output.WrittenSpan];
    }

    /// <summary>Returns the frontier of the local and the incoming nodes together.</summary>
    public Frontier Unite(ICrdtTransaction store, Frontier incoming)
    {
        var ours = Except(incoming, node => SeenSet.ContainsIncoming(store, node));
        var theirs = incoming.Except(this, node => SeenSet.ContainsLocal(store, node));
        return new(
            [.. ours.Tips.UnionBy(theirs.Tips, static tip => tip.Node.Id)],
            [.. ours.Missing.Concat(theirs.Missing).OrderBy(link => !link.Node.Stamp.IsDefined).DistinctBy(link => link.Node.Id)]);
    }

    /// <summary>Leaves out the tips that another replica has a link to, and the missing nodes that it has merged.</summary>
    private Frontier Except(Frontier other, Func<NodeRef, bool> hasSeen)
    {
        var tips = other.Tips.Select(static tip => tip.Node.Id).ToHashSet();
        var missing = other.Missing.Select(static link => link.Node.Id).ToHashSet();
        return new(
            Tips.FindAll(tip => tips.Contains(tip.Node.Id) || !(hasSeen(tip.Node) || missing.Contains(tip.Node.Id))),
            Missing.FindAll(link => !hasSeen(link.Node) && (missing.Contains(link.Node.Id) || !hasSeen(link.Parent))));
    }
}
