using System.Runtime.CompilerServices;
using Ipld;

namespace Cluster.Backup;

/// <summary>Names the files and directories below a root that a backup cannot give back whole.</summary>
/// <param name="blocks">The blocks.</param>
/// <param name="readsAll">Whether to read every leaf. A caller that has just done that needs only the packs that have failed.</param>
internal sealed class LostFiles(BlockReader blocks, bool readsAll)
{
    /// <summary>Forgetting visited blocks only repeats some work, and keeps the memory bounded.</summary>
    private const int MaxVisited = 100_000;

    /// <summary>Returns each lost entry with its path. A lost table of a large directory has a path that ends in <c>/*</c>.</summary>
    public async IAsyncEnumerable<(Cid Cid, string Path)> FindAsync(Cid root, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (open, visited) = (new Stack<(Cid Cid, string Path, bool IsTable)>([(root, string.Empty, false)]), new HashSet<Cid>());
        while (open.TryPop(out var next))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (IsSkipped(next.Cid))
                continue;
            var block = await blocks.ReadContentAsync(next.Cid, cancellationToken);
            if (ParseDirectory(block) is { } directory)
            {
                foreach (var (link, name) in IsNew(visited, next.Cid) ? directory.ListEntries().Reverse() : [])
                    open.Push((link.Cid, name is null ? next.Path : $"{next.Path}/{name}", name is null));
            }
            else if (block?.Links is not { } links || !await AreWholeAsync(links, cancellationToken))
            {
                yield return (next.Cid, next.IsTable ? $"{next.Path}/*" : next.Path);
            }
        }
    }

    /// <summary>Returns null for anything but a directory with entries.</summary>
    public static FileNode? ParseDirectory(Block? block)
    {
        try
        {
            return block is { Cid.Codec: Multicodec.DagPb, HasLinks: true } node
                && FileNode.Parse(node.Cid, node.Data.ToArray()) is { IsDirectory: true } directory ? directory : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static bool IsNew(HashSet<Cid> visited, Cid cid)
    {
        if (visited.Count == MaxVisited)
            visited.Clear();
        return visited.Add(cid);
    }

    private bool IsSkipped(Cid cid) => !readsAll && blocks.IsUnsuspectedLeaf(cid);

    private async Task<bool> AreWholeAsync(IReadOnlyList<Cid> roots, CancellationToken cancellationToken)
    {
        var (open, visited) = (new Stack<Cid>(roots.Reverse()), new HashSet<Cid>());
        while (open.TryPop(out var cid))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (IsSkipped(cid) || !IsNew(visited, cid))
                continue;
            if ((await blocks.ReadContentAsync(cid, cancellationToken))?.Links is not { } links)
                return false;
            foreach (var link in links.Reverse())
                open.Push(link);
        }

        return true;
    }
}
