using System.Globalization;
using Cluster.CommandLine;
using Crdt;

namespace Cluster.Service.State;

/// <summary>
/// Writes the DAG in DOT, as v1.1.6 does: from each head downwards, every node once, with its height and the number of added and removed keys.
/// Missing nodes appear as links only.
/// </summary>
internal static class DagDotWriter
{
    public static async Task WriteAsync(ICrdtTransaction store, TextWriter output, CancellationToken cancellationToken)
    {
        var heads = MerkleCrdt.Open(store).Heads.Keys.ToArray();
        await output.PrintAsync("digraph CRDTDAG {\nsubgraph heads {\n");
        foreach (var head in heads)
            await output.PrintAsync(head.ToCid() + "\n");
        await output.PrintAsync("}\n");

        var seen = new HashSet<BlockId>();
        var waiting = new Stack<BlockId>(heads.Reverse());
        while (waiting.TryPop(out var id))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!seen.Add(id) || !MerkleCrdt.TryGetBlock(store, id, out var block))
                continue;
            var node = DagNode.Parse(block);
            await output.PrintAsync(Draw(id, node));
            foreach (var link in node.Links.Reverse())
                waiting.Push(link);
        }

        await output.PrintAsync("}\n");
    }

    private static string Draw(BlockId id, DagNode node)
    {
        var cid = id.ToCid().ToString();
        var links = node.Links.Select(static link => link.ToCid().ToString()).ToArray();
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{cid} [label=\"{node.Delta.Priority} | {cid[^4..]}: +{node.Delta.Elements.Count} -{node.Delta.Tombstones.Count}\"]\n")
            + $"{cid} -> {{{string.Concat(links.Select(static link => link + " "))}}}\n"
            + $"subgraph sg_{cid} {{\n{string.Concat(links.Select(static link => link + "\n"))}}}\n";
    }
}
