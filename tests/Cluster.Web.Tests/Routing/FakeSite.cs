using System.Text;
using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Ipld;

namespace Cluster.Web.Tests.Routing;

/// <summary>Blocks in memory, of which the router knows only those that it has asked for.</summary>
internal sealed class FakeSite : IKnownContent
{
    private readonly Dictionary<Cid, byte[]> _blocks = [];
    private readonly HashSet<Cid> _read = [];
    private readonly HashSet<Cid> _parsed = [];

    /// <param name="entries">Each is "PATH", "PATH=TEXT" or "PATH->TARGET". A file without a text contains its path.</param>
    public FakeSite(params string[] entries) => Root = StoreDirectory("", entries);

    public Cid Root { get; }

    /// <summary>The CID of each path, which has no leading slash. That of the root is empty.</summary>
    public Dictionary<string, Cid> Paths { get; } = [];

    public HashSet<Cid> Denied { get; } = [];

    public bool IsDenied(Cid cid) => Denied.Contains(cid);

    public bool TryGetNode(Cid cid, out FileNode? node)
    {
        node = _read.Contains(cid) ? FileNode.Parse(cid, _blocks[cid]) : null;
        return _read.Contains(cid);
    }

    public RedirectRules? FindRedirects(Cid file, SiteStyle style) =>
        _parsed.Contains(file) ? RedirectRules.Parse(_blocks[file], style) : null;

    public HeaderRules? FindHeaders(Cid file) => _parsed.Contains(file) ? HeaderRules.Parse(_blocks[file]) : null;

    public Task<byte[]> ReadAsync(Cid cid) => Task.FromResult(_blocks[cid]);

    public void Forget()
    {
        _read.Clear();
        _parsed.Clear();
    }

    /// <summary>Routes a target on the site's own host, and supplies what the router needs.</summary>
    public Route Route(SiteStyle style, string target, bool appliesRules = true)
    {
        var parts = target.Split('?', 2);
        var request = new RouteRequest(Root, parts[0], style)
        {
            Host = "example.org",
            Query = parts.ElementAtOrDefault(1) ?? "",
            AppliesRules = appliesRules,
        };
        while (true)
        {
            switch (SiteRouter.FindPage(request, this))
            {
                case NodeNeeded needed:
                    Assert.DoesNotContain(needed.Cid, Denied);
                    Assert.True(_read.Add(needed.Cid));
                    break;
                case RulesNeeded needed:
                    Assert.True(_parsed.Add(needed.File.Cid));
                    break;
                case var answer:
                    return answer;
            }
        }
    }

    /// <summary>Returns the status of an answer, with the path of its file or its location.</summary>
    public string Describe(SiteStyle style, string target, bool appliesRules = true) => Route(style, target, appliesRules) switch
    {
        FileRoute file => $"{file.Status} {file.File.Path}",
        RedirectRoute redirect => $"{redirect.Status} {redirect.Location}",
        ListingRoute listing => $"list {listing.Directory.Path}/",
        ErrorRoute error => $"{error.Status}",
        var other => $"{other}",
    };

    private Cid StoreDirectory(string path, IEnumerable<string> entries)
    {
        var links = new List<DagPbLink>();
        foreach (var group in entries.GroupBy(entry => entry.Split(["/", "=", "->"], 2, StringSplitOptions.None)[0]))
        {
            var (name, rest) = (group.Key, group.First()[group.Key.Length..]);
            var cid = rest switch
            {
                ['/', ..] => StoreDirectory($"{path}{name}/", group.Select(entry => entry[(name.Length + 1)..])),
                ['-', '>', .. var target] => Store(new() { Type = UnixFsType.Symlink, Data = Encoding.UTF8.GetBytes(target) }, []),
                _ => StoreBlock(Multicodec.Raw, Encoding.UTF8.GetBytes(rest.Length > 0 ? rest[1..] : path + name)),
            };
            links.Add(new(Paths[path + name] = cid, name, 0));
        }

        return Paths[path.TrimEnd('/')] = Store(new() { Type = UnixFsType.Directory }, links);
    }

    private Cid Store(UnixFsNode node, List<DagPbLink> links) => StoreBlock(Multicodec.DagPb, DagPbNode.Encode(links, node.Encode()));

    private Cid StoreBlock(ulong codec, byte[] block)
    {
        var cid = CidPrefix.V1.Sum(codec, block);
        _blocks[cid] = block;
        return cid;
    }
}
