using Cluster.Web.Routing;
using Ipld;

namespace Cluster.Web.Checks;

/// <summary>
/// Warns of the symbolic links that the gateway will not follow. It searches the upper directories first, and reports every entry to
/// <c>onEntry</c>, so that no other check has to walk the site again.
/// </summary>
internal sealed class LinkSearch(SiteStyle style, CheckedContent content, FindingList findings, Action<SiteEntry> onEntry)
{
    /// <summary>The most nodes that are read. Files that are a raw block do not count, because their CID shows what they are.</summary>
    public const int MaxNodes = 20_000;

    private readonly Queue<(SiteEntry Directory, int Depth)> _directories = [];
    private int _nodes;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (await content.FindAsync(static walk => walk.Root, cancellationToken) is { Node.IsDirectory: true } root)
            _directories.Enqueue((root, 0));
        while (_directories.TryDequeue(out var next))
        {
            try
            {
                if (await SearchAsync(next.Directory, next.Depth, cancellationToken))
                    continue;
                Warn(next.Directory, "the site is so large that the search for unusable symbolic links has ended here");
                return;
            }
            catch (Exception error) when (error is InvalidDataException or IpldDecodeException)
            {
                Warn(next.Directory, $"the directory is malformed: {Finding.Quote(error.Message)}");
            }
        }
    }

    /// <summary>Returns false if a limit has ended the search.</summary>
    private async Task<bool> SearchAsync(SiteEntry directory, int depth, CancellationToken cancellationToken)
    {
        await foreach (var link in content.ListAsync(directory.Node!, cancellationToken))
        {
            var unread = new SiteEntry(directory, UrlPath.Encode(link.NameBytes.Span), link.Cid, null);
            onEntry(unread);
            if (link.Cid.Codec != Multicodec.DagPb)
                continue;
            if (++_nodes > MaxNodes || content.IsFull)
                return false;
            var entry = await content.FindAsync(walk => walk.Load(unread), cancellationToken);
            if (entry is { Node.IsDirectory: true } && depth < SiteRouter.MaxBlocks)
                _directories.Enqueue((entry, depth + 1));
            else if (entry is { Node.IsSymbolicLink: true })
                await CheckLinkAsync(entry, cancellationToken);
        }

        return true;
    }

    private async Task CheckLinkAsync(SiteEntry link, CancellationToken cancellationToken)
    {
        if (style == SiteStyle.Ipfs)
            Warn(link, "the symbolic link is not followed, because the site has the style ipfs");
        else if (await content.FindAsync(walk => walk.Follow(link.Parent, link.Name), cancellationToken) is null)
            Warn(link, "the symbolic link answers 404, because it is not a relative link to a file or directory of the site");
    }

    private void Warn(SiteEntry entry, string text) =>
        findings.AddWarning(entry.Parent is null ? "." : Finding.Quote(UrlPath.ToText(entry.Path)[1..]), 0, text);
}
