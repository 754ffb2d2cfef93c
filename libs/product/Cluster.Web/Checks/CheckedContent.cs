using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Ipld;

namespace Cluster.Web.Checks;

/// <summary>Runs the router for a check, and reads the blocks that it asks for. It keeps no bytes of files. Not thread-safe.</summary>
internal sealed class CheckedContent(Cid root, Func<Cid, CancellationToken, Task<byte[]>> readBlock) : IKnownContent
{
    private const int MaxKeptBytes = 32 << 20;

    /// <summary>A malformed file can have any number of empty parts.</summary>
    private const int MaxBlocksOfRuleFile = 4096;

    private static readonly FileNode AnyFile = new(new UnixFsNode { Type = UnixFsType.File }, []);

    private readonly Dictionary<Cid, FileNode?> _nodes = [];
    private long _keptBytes;

    public RedirectRules Redirects { get; set; } = RedirectRules.None;

    /// <summary>Whether so many directories have been read that the check should end.</summary>
    public bool IsFull => _keptBytes > MaxKeptBytes;

    // A denial can end, so it is no fault of a version.
    public bool IsDenied(Cid cid) => false;

    public bool TryGetNode(Cid cid, out FileNode? node)
    {
        node = AnyFile;
        return cid.Codec == Multicodec.Raw || _nodes.TryGetValue(cid, out node);
    }

    public RedirectRules? FindRedirects(Cid file, SiteStyle style) => Redirects;

    // Headers do not change which page answers a path.
    public HeaderRules? FindHeaders(Cid file) => HeaderRules.None;

    /// <summary>Repeats a decision of the router until it has all the blocks that it needs.</summary>
    public async Task<Route> RouteAsync(Func<IKnownContent, Route> decide, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var route = decide(this);
            if (route is not NodeNeeded needed)
                return route;
            await LoadAsync(needed.Cid, cancellationToken);
        }
    }

    /// <summary>Returns the entry that a walk from the root finds; null if it finds none.</summary>
    public async Task<SiteEntry?> FindAsync(Func<PathWalk, SiteEntry?> find, CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var walk = new PathWalk(root, this);
            var entry = find(walk);
            if (walk.Stop is not NodeNeeded needed)
                return entry;
            await LoadAsync(needed.Cid, cancellationToken);
        }
    }

    /// <summary>Returns the beginning of a file.</summary>
    /// <exception cref="InvalidDataException">The file is malformed.</exception>
    /// <exception cref="IpldDecodeException">One of its blocks is malformed.</exception>
    public async Task<byte[]> ReadFileAsync(Cid file, int maxBytes, CancellationToken cancellationToken)
    {
        var blocks = 0;
        var reader = new DagReader(ReadCountedAsync, readAhead: 1);
        using var content = new MemoryStream();
        await reader.WriteFileAsync(file, 0, maxBytes, content, cancellationToken);
        return content.ToArray();

        async Task<byte[]> ReadCountedAsync(Cid cid, CancellationToken token) => ++blocks <= MaxBlocksOfRuleFile
            ? await ReadAsync(cid, token)
            : throw new InvalidDataException($"it has more than {MaxBlocksOfRuleFile} blocks");
    }

    public IAsyncEnumerable<DagPbLink> ListAsync(FileNode directory, CancellationToken cancellationToken) =>
        new DagReader(ReadAsync, readAhead: 1).ListAsync(directory, cancellationToken);

    private async Task<byte[]> ReadAsync(Cid cid, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return cid.Multihash.Code == MultihashCode.Identity ? cid.Multihash.Digest.ToArray() : await readBlock(cid, cancellationToken);
    }

    private async Task LoadAsync(Cid cid, CancellationToken cancellationToken)
    {
        var block = await ReadAsync(cid, cancellationToken);
        FileNode? node;
        try
        {
            node = FileNode.Parse(cid, block);
        }
        catch (IpldDecodeException)
        {
            // For the router, a malformed block is neither a file nor a directory, and the check reports what then does not work.
            node = null;
        }

        _nodes[cid] = node is { IsFile: true } ? AnyFile : node;
        _keptBytes += node is null or { IsFile: true } ? 0 : block.Length;
    }
}
