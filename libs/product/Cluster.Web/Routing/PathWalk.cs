using Cluster.Web.Rules;
using Ipld;

namespace Cluster.Web.Routing;

/// <summary>
/// Follows paths from a root, for one run of the router. It can reach only what hashed directories link to. After the first block that is
/// unknown, denied or malformed it has a <see cref="Stop"/>, and finds nothing more. Not thread-safe.
/// </summary>
internal sealed class PathWalk(Cid root, IKnownContent known)
{
    private readonly List<Cid> _blocks = [];
    private SiteEntry? _root;

    /// <summary>The result that replaces whatever the router concludes from the entries that were not found.</summary>
    public Route? Stop { get; private set; }

    public IReadOnlyList<Cid> Blocks => _blocks;

    /// <summary>The root with its node; null if the walk has stopped.</summary>
    public SiteEntry? Root => _root ??= Load(UnreadRoot);

    public SiteEntry? UnreadRoot => Stop is null ? new(null, "", root, null) : null;

    public static string[] Split(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries);

    public void StopWith(Route route) => Stop ??= route;

    /// <summary>Counts a block as used. Returns false if the walk has stopped.</summary>
    public bool Admit(Cid cid)
    {
        if (Stop is not null || _blocks.Contains(cid))
            return Stop is null;
        if (known.IsDenied(cid))
            Stop = new ErrorRoute(410, ErrorRoute.DeniedMessage);
        else if (_blocks.Count == SiteRouter.MaxBlocks)
            Stop = new ErrorRoute(400, $"this path leads through more than {SiteRouter.MaxBlocks} blocks: pin a directory further down");
        else
            _blocks.Add(cid);
        return Stop is null;
    }

    /// <summary>Returns an entry with its node; null if there is no entry, or if the walk has stopped.</summary>
    public SiteEntry? Load(SiteEntry? entry) => entry is not null && TryRead(entry.Cid, out var node) ? entry with { Node = node } : null;

    /// <summary>Returns the entry of a name without reading its block; null if it is absent, or if the walk has stopped.</summary>
    public SiteEntry? FindChild(SiteEntry? directory, string name)
    {
        if (Stop is not null || directory?.Node is not { IsDirectory: true } node || UrlPath.Decode(name) is not { } bytes)
            return null;
        try
        {
            for (var depth = 0; ; depth++)
            {
                var (cid, isTable) = node.Find(bytes, depth);
                if (!isTable)
                    return cid.IsDefined ? new(directory, name, cid, null) : null;
                if (!TryRead(cid, out var table))
                    return null;
                node = table is { Fields.Type: UnixFsType.HamtShard }
                    ? table
                    : throw new InvalidDataException($"block {cid} is no part of a directory");
            }
        }
        catch (InvalidDataException error)
        {
            StopWith(new ErrorRoute(500, $"the directory {directory.Cid} cannot be read: {error.Message}"));
            return null;
        }
    }

    /// <summary>Returns the entry of a name with its node. A symbolic link is followed if it is relative and stays in the root.</summary>
    public SiteEntry? Follow(SiteEntry? directory, string name)
    {
        var links = 0;
        return Follow(directory, name, ref links);
    }

    /// <summary>Returns the rules in the root's <c>_redirects</c>; none if it has no such file, or if the walk has stopped.</summary>
    public RedirectRules ReadRedirects(SiteStyle style) =>
        FindRuleFile(RedirectRules.FileName) is { } file ? Require(known.FindRedirects(file.Cid, style), file) ?? RedirectRules.None
        : RedirectRules.None;

    /// <summary>Returns the rules in the root's <c>_headers</c>; none if it has no such file, or if the walk has stopped.</summary>
    public HeaderRules ReadHeaders() =>
        FindRuleFile(HeaderRules.FileName) is { } file ? Require(known.FindHeaders(file.Cid), file) ?? HeaderRules.None : HeaderRules.None;

    private SiteEntry? FindRuleFile(string name) => Follow(Root, name) is { Node.IsFile: true } file ? file with { Name = name } : null;

    private TRules? Require<TRules>(TRules? rules, SiteEntry file)
        where TRules : class
    {
        if (rules is null)
            StopWith(new RulesNeeded(file));
        return rules;
    }

    private SiteEntry? Follow(SiteEntry? directory, string name, ref int links)
    {
        var entry = Load(FindChild(directory, name));
        if (entry?.Node is not { IsSymbolicLink: true } link)
            return entry;
        var target = link.Data.Span;
        if (++links > SiteRouter.MaxSymbolicLinks || target is [] or [(byte)'/', ..] || target.Length > SiteRouter.MaxLinkBytes)
            return null;
        entry = directory;
        foreach (var range in target.Split((byte)'/'))
        {
            if (entry?.Node is not { IsDirectory: true })
                return null;
            entry = target[range] switch
            {
                [] or [(byte)'.'] => entry,
                [(byte)'.', (byte)'.'] => entry.Parent,
                var next => Follow(entry, UrlPath.Encode(next), ref links),
            };
        }

        return entry;
    }

    private bool TryRead(Cid cid, out FileNode? node)
    {
        node = null;
        if (Admit(cid) && cid.Codec is Multicodec.DagPb or Multicodec.Raw && !known.TryGetNode(cid, out node))
            Stop = new NodeNeeded(cid);
        return Stop is null;
    }
}
