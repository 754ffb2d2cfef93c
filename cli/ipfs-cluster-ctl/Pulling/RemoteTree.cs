using Cluster.Contracts.Api.V1;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>
/// Reads the entries of a version onto the disk, and lists its directories from there. It requests only the directories that the last
/// pull has not seen, and in them only the entries that have changed. So its cost follows the change, whether or not the earlier version is
/// still pinned. For one version.
/// </summary>
/// <param name="source">The pin.</param>
/// <param name="store">The place of the links.</param>
/// <param name="saved">The listings of the last pull.</param>
internal sealed class RemoteTree(NodeSource source, ChunkStore store, Dictionary<Cid, Listing> saved)
{
    /// <summary>A few blocks that link each other twice can describe more paths than any disk has room for.</summary>
    private const long MaxEntries = 50_000_000;

    /// <summary>The number of links that are in memory together, and whose targets share a request.</summary>
    private const int BatchLinks = 4096;

    private readonly Dictionary<Cid, Listing> _fresh = [];

    /// <summary>The listing whose only link is the entry that has been read.</summary>
    public Listing Top { get; } = new(default);

    /// <summary>Whether a listing has been read that the last pull did not have.</summary>
    public bool IsChanged => saved.GetValueOrDefault(Top.Cid) is not { } older || _fresh.Count > 0
        || !store.Read(older.Links).AsSpan().SequenceEqual(store.Read(Top.Links));

    /// <summary>Reads the entry at a path with all that is below it; null if there is none.</summary>
    /// <exception cref="InvalidDataException">The folder is malformed or too large, or a directory on the path cannot be read.</exception>
    public async Task<RemoteNode?> ReadAsync(string[] path, CancellationToken cancellationToken)
    {
        var (cid, parent) = await FindAsync(path, cancellationToken);
        if (!cid.IsDefined)
            return null;
        Fill(Top, [new("", IsTable: false, new(cid, parent))]);
        await ReadBelowAsync([new(Top, parent, saved.GetValueOrDefault(Top.Cid))], depth: 0, cancellationToken);
        foreach (var directory in Top.Below)
            Measure(directory, depth: 0);
        return ReadLinks(Top, parent)[0].Node;
    }

    /// <summary>Lists the entries of a directory; null if one of its tables could not be read.</summary>
    public List<RemoteLink>? List(RemoteNode directory)
    {
        List<RemoteLink> entries = [];
        for (var tables = new Stack<RemoteNode>([directory]); tables.TryPop(out var table);)
        {
            if (table.Kind != NodeKind.Directory)
                return null;
            foreach (var link in ReadLinks(Find(table.Cid)!, table))
            {
                if (link.IsTable)
                    tables.Push(link.Node);
                else
                    entries.Add(link);
            }
        }

        return entries;
    }

    private static InvalidDataException CreateSizeError() =>
        new($"the folder has more than {MaxEntries} entries or {ImportPath.MaxDepth} levels. Name a directory in it");

    /// <summary>Counts the paths and levels below a listing, if later walks can afford them, and passes its gaps upward.</summary>
    private static (int Entries, int Height) Measure(Listing listing, int depth)
    {
        if (listing.Size is null && depth <= ImportPath.MaxDepth)
        {
            long entries = listing.LinkCount;
            var height = Math.Min(listing.LinkCount, 1);
            foreach (var below in listing.Below)
            {
                var size = Measure(below, depth + 1);
                entries += size.Entries;
                height = Math.Max(height, size.Height + 1);
                listing.HasGaps |= below.HasGaps;
            }

            listing.Size = entries <= MaxEntries ? ((int)entries, height) : null;
        }

        return listing.Size is { } known && depth + known.Height <= ImportPath.MaxDepth ? known : throw CreateSizeError();
    }

    /// <summary>Returns the listing of a block unless it must be read.</summary>
    private Listing? Find(Cid cid) =>
        _fresh.GetValueOrDefault(cid) ?? (saved.GetValueOrDefault(cid) is { HasGaps: false } listing ? listing : null);

    private List<RemoteLink> ReadLinks(Listing? listing, NodeRoute? route) =>
        store.ReadAll(listing?.Links ?? default, reader => reader.ReadLink(route));

    private void Fill(Listing listing, List<RemoteLink> links)
    {
        listing.Links = store.Append(writer => links.ForEach(writer.WriteLink));
        listing.LinkCount = links.Count;
        listing.HasGaps = links.Exists(static link => link.Node.Kind == NodeKind.Unread);
        listing.Below = [.. links.Where(static link => link.Node.Kind == NodeKind.Directory).Select(link => Find(link.Node.Cid)!)];
    }

    /// <summary>Describes the targets of some listings. It descends after each batch, so few listings are open at a time.</summary>
    private async Task ReadBelowAsync(List<OpenListing> open, int depth, CancellationToken cancellationToken)
    {
        if (open.Count > 0 && depth > ImportPath.MaxDepth + 1)
            throw CreateSizeError();
        for (var start = 0; start < open.Count;)
        {
            var end = start;
            for (var links = 0; end < open.Count && links < BatchLinks; end++)
                links += open[end].Listing.LinkCount;
            await ReadBelowAsync(await ReadTargetsAsync(open[start..end], cancellationToken), depth + 1, cancellationToken);
            start = end;
        }
    }

    /// <summary>Returns the listings that it has found and that are new.</summary>
    private async Task<List<OpenListing>> ReadTargetsAsync(List<OpenListing> batch, CancellationToken cancellationToken)
    {
        List<(RemoteNode Node, Listing? Older)> unread = [];
        List<OpenListing> found = [];
        var links = batch.ConvertAll(open => ReuseOlder(open, unread));
        await source.ReadAsync(unread.ConvertAll(static each => each.Node), NodeForm.Outline, Describe, cancellationToken);
        for (var index = 0; index < batch.Count; index++)
            Fill(batch[index].Listing, links[index]);
        return found;

        void Describe(int index, ContentNode outline)
        {
            var (node, older) = unread[index];
            if (node.Describe(outline) is not { } below || Find(node.Cid) is not null)
                return;
            var listing = _fresh[node.Cid] = new(node.Cid);
            Fill(listing, below);
            found.Add(new(listing, node, older));
        }
    }

    /// <summary>Returns the links of a listing with the targets that its older version knows, and adds the others to a list.</summary>
    private List<RemoteLink> ReuseOlder(OpenListing open, List<(RemoteNode Node, Listing? Older)> unread)
    {
        Dictionary<Cid, RemoteNode> known = [];
        Dictionary<string, Listing> directories = [];
        foreach (var (name, _, node) in ReadLinks(open.Older, open.Route))
        {
            if (node.Kind == NodeKind.Directory)
                directories[name] = saved[node.Cid];
            if (node.Kind == NodeKind.Directory ? Find(node.Cid) is not null : node.Kind != NodeKind.Unread)
                known[node.Cid] = node;
        }

        return ReadLinks(open.Listing, open.Route).ConvertAll(link =>
        {
            if (known.TryGetValue(link.Node.Cid, out var node))
                return link with { Node = node };
            unread.Add((link.Node, directories.GetValueOrDefault(link.Name)));
            return link;
        });
    }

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

    /// <summary>A listing whose targets are still unread, with its block and the listing that the last pull had in its place.</summary>
    private sealed record OpenListing(Listing Listing, NodeRoute? Route, Listing? Older);
}
