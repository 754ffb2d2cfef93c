using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>
/// Reads the entries of a version, one level at a time. It requests only the nodes that the last pull has not seen, so its cost follows
/// the change, whether or not the earlier version is still pinned.
/// </summary>
/// <param name="source">The pin.</param>
/// <param name="known">The nodes of the last pull, to which it adds.</param>
internal sealed class RemoteTree(NodeSource source, Dictionary<Cid, RemoteNode> known)
{
    /// <summary>A few blocks that link each other twice can describe more paths than any disk has room for.</summary>
    private const long MaxEntries = 50_000_000;

    /// <summary>Returns the entry at a path with all that is below it; null if there is none.</summary>
    /// <exception cref="InvalidDataException">The folder is malformed or too large, or a directory on the path cannot be read.</exception>
    public async Task<RemoteNode?> ReadAsync(string[] path, CancellationToken cancellationToken)
    {
        var (cid, parent) = await FindAsync(path, cancellationToken);
        if (!cid.IsDefined)
            return null;
        var top = GetNode(cid);
        List<RemoteNode> level = [];
        Attach(top, parent, level);
        while (level.Count > 0)
        {
            var unread = level.FindAll(static node => node.Kind == NodeKind.Unread);
            await source.ReadAsync(unread, NodeForm.Outline, (index, node) => unread[index].Describe(node, GetNode), cancellationToken);
            List<RemoteNode> next = [];
            foreach (var node in level)
            {
                foreach (var link in node.Links)
                    Attach(link.Node, node, next);
            }

            level = next;
        }

        Measure(top, depth: 0, []);
        return top;
    }

    private static void Attach(RemoteNode node, NodeRoute? parent, List<RemoteNode> level)
    {
        if (node.IsAttached)
            return;
        node.IsAttached = true;
        node.Attach(parent);
        level.Add(node);
    }

    /// <summary>Returns the number of paths and of levels below a node, if later walks can afford them.</summary>
    private static (long Entries, int Height) Measure(RemoteNode node, int depth, Dictionary<RemoteNode, (long, int)> measured)
    {
        (long Entries, int Height) size = default;
        if (node.Links.Length == 0)
            return size;
        if (!measured.TryGetValue(node, out size) && depth <= ImportPath.MaxDepth)
        {
            foreach (var link in node.Links)
            {
                var below = Measure(link.Node, depth + 1, measured);
                size.Entries += below.Entries + 1;
                size.Height = Math.Max(size.Height, below.Height + 1);
            }

            measured[node] = size;
        }

        return size.Entries <= MaxEntries && depth + size.Height <= ImportPath.MaxDepth ? size : throw new InvalidDataException(
            $"the folder has more than {MaxEntries} entries or {ImportPath.MaxDepth} levels. Name a directory in it");
    }

    private RemoteNode GetNode(Cid cid) => known.TryGetValue(cid, out var node) ? node : known[cid] = new(cid);

    private async Task<(Cid Cid, NodeRoute? Parent)> FindAsync(string[] path, CancellationToken cancellationToken)
    {
        var cid = source.Pin;
        NodeRoute? parent = null;
        foreach (var name in path)
        {
            var isTable = true;
            for (var depth = 0; isTable; depth++)
            {
                parent = new(cid, parent);
                if (await ReadDirectoryAsync(parent, cancellationToken) is not { } directory)
                    return default;
                (cid, isTable) = directory.Find(FileNameText.ToBytes(name), depth);
            }

            if (!cid.IsDefined)
                return default;
        }

        return (cid, parent);
    }

    private async Task<FileNode?> ReadDirectoryAsync(NodeRoute route, CancellationToken cancellationToken)
    {
        ContentNode? outline = null;
        await source.ReadAsync([route], NodeForm.Outline, (_, node) => outline = node, cancellationToken);
        return outline!.Missing ? throw new InvalidDataException($"no reachable peer has a sound copy of the directory {route.Cid}")
            : FileNode.Parse(route.Cid, outline.Block.ToByteArray()) is { IsDirectory: true } directory ? directory : null;
    }
}
