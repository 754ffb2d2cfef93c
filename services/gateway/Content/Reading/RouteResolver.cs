using Cluster.Contracts;
using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Holders;
using Cluster.Web;
using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Ipld;
using PathBlock = Cluster.Contracts.V1.PathBlock;

namespace Cluster.Gateway.Content.Reading;

/// <summary>Runs the router, and reads what it asks for until it has an answer. Thread-safe.</summary>
internal sealed class RouteResolver(
    HolderFinder holders,
    BlockReader blocks,
    PathPrefetcher paths,
    FileBodies bodies,
    KuboDenylist denylist,
    ContentCache cache,
    TimeProvider timeProvider)
{
    /// <summary>The most memory that the blocks of one path may take.</summary>
    private const int MaxPathBytes = 64 << 20;

    // Ordinary paths need no budget. Their blocks are mostly shared with other readers through the cache.
    private const int FreePathBytes = 4 << 20;

    // Parsed links and rules take more memory than their bytes do.
    private const int NodeBytes = 256;
    private const int LinkBytes = 160;
    private const int BytesPerRuleByte = 24;

    private readonly SharedReads<(object? Value, long Bytes)> _reads = new(timeProvider);

    /// <summary>Returns the answer of the router. With a warm cache it completes at once.</summary>
    /// <param name="download">The request.</param>
    /// <param name="request">Its input to the router.</param>
    /// <param name="isPage">Whether a page is wanted, and not just the entry that the path names.</param>
    /// <exception cref="ContentException">A block cannot be read.</exception>
    public async ValueTask<Route> ResolveAsync(Download download, RouteRequest request, bool isPage)
    {
        var known = new KnownContent(download.IsPinned ? cache : null, holders.Denials);
        IReadOnlyList<PathBlock>? prefetched = null;
        for (var total = 0L; total <= MaxPathBytes;)
        {
            var route = isPage ? SiteRouter.FindPage(request, known) : SiteRouter.FindEntry(request, known);
            if (route is not (NodeNeeded or RulesNeeded))
                return route;

            // Kubo takes longer for a path than for a block, so it is asked for the path first.
            if (total == 0 && request.Root == download.Root)
                PrefetchPaths(download, request);
            prefetched ??= await paths.ReadAsync(download, request);
            var (key, read) = Read(download, route, request.Style, prefetched);
            var (value, bytes) = await read;
            known.Add(key, value);
            total += bytes;
            if (total > FreePathBytes)
                await download.Context.ReserveFolderAsync(Math.Min(bytes, total - FreePathBytes));
        }

        throw new ContentException(400, $"the directories of this path take more than {MaxPathBytes >> 20} MiB: pin one further down");
    }

    private static CacheForm GetRedirectsForm(SiteStyle style) => style == SiteStyle.Web ? CacheForm.WebRedirects : CacheForm.IpfsRedirects;

    /// <summary>Asks Kubo's denylist for the paths that will probably be checked in the end, while the blocks are being read.</summary>
    private void PrefetchPaths(Download download, RouteRequest request)
    {
        download.BeginReading();
        var isIndex = request.Style == SiteStyle.Web && request.Path.EndsWith('/');
        if (isIndex)
            denylist.Prefetch(download, request.Path + SiteRouter.IndexName);

        // In the style web, any other path without an extension is rarely the path of the file.
        if (isIndex || request.Style == SiteStyle.Ipfs || Path.HasExtension(request.Path))
            denylist.Prefetch(download, request.Path.TrimEnd('/'));
    }

    private (CacheKey Key, Task<(object? Value, long Bytes)> Read) Read(
        Download download, Route need, SiteStyle style, IReadOnlyList<PathBlock> prefetched)
    {
        if (need is RulesNeeded { File: var file })
        {
            var rules = new CacheKey(file.Cid, file.Name == HeaderRules.FileName ? CacheForm.Headers : GetRedirectsForm(style));
            return (rules, _reads.RunAsync(rules, download, token => ReadRulesAsync(download, rules, file, style, token)));
        }

        var node = new CacheKey(((NodeNeeded)need).Cid, CacheForm.Node);
        if (prefetched.FirstOrDefault(block => block.Cid.ToCid() == node.Cid) is { } sent)
            return (node, Task.FromResult(StoreNode(download, node, sent.Data.ToByteArray())));
        return (node, _reads.RunAsync(node, download, token => ReadNodeAsync(download, node, token)));
    }

    private async Task<(object?, long)> ReadNodeAsync(Download download, CacheKey key, CancellationToken cancellationToken)
    {
        var block = await blocks.ReadAsync(download, key.Cid, maySkip: true, cancellationToken);
        block.Dispose();

        // A raw block that was not read is streamed like a large file, for which only its size is needed.
        if (block.Bytes is null)
            return (new FileNode(new() { Type = UnixFsType.File, BlockSizes = [(ulong)block.Length] }, []), NodeBytes);
        return StoreNode(download, key, block.Bytes);
    }

    private (object?, long) StoreNode(Download download, CacheKey key, byte[] block)
    {
        var node = FileNode.Parse(key.Cid, block);
        return Store(download, key, node, NodeBytes + block.Length + ((long)LinkBytes * (node?.Links.Count ?? 0)));
    }

    private async Task<(object?, long)> ReadRulesAsync(
        Download download, CacheKey key, SiteEntry file, SiteStyle style, CancellationToken cancellationToken)
    {
        var text = await bodies.ReadStartAsync(download, file, RuleLimits.MaxBytes(style) + 1, cancellationToken);
        object rules = key.Form == CacheForm.Headers ? HeaderRules.Parse(text.Span) : RedirectRules.Parse(text.Span, style);
        return Store(download, key, rules, NodeBytes + ((long)BytesPerRuleByte * text.Length));
    }

    private (object?, long) Store(Download download, CacheKey key, object? value, long bytes)
    {
        if (download.IsPinned)
            cache.Add(key, value, bytes);
        return (value, bytes);
    }

    /// <summary>The cache, and what this request has read. The request keeps that, because the cache may have no room for it.</summary>
    private sealed class KnownContent(ContentCache? cache, DenialSet denials) : IKnownContent
    {
        private Dictionary<CacheKey, object?>? _read;

        public void Add(CacheKey key, object? value) => (_read ??= [])[key] = value;

        public bool IsDenied(Cid cid) => denials.Contains(cid);

        public bool TryGetNode(Cid cid, out FileNode? node) => TryGet(new(cid, CacheForm.Node), out node);

        public RedirectRules? FindRedirects(Cid file, SiteStyle style) =>
            TryGet(new(file, GetRedirectsForm(style)), out RedirectRules? rules) ? rules : null;

        public HeaderRules? FindHeaders(Cid file) => TryGet(new(file, CacheForm.Headers), out HeaderRules? rules) ? rules : null;

        private bool TryGet<T>(CacheKey key, out T? value)
            where T : class
        {
            value = null;
            if (_read is null || !_read.TryGetValue(key, out var read))
                return cache is not null && cache.TryGet(key, out value);
            value = (T?)read;
            return true;
        }
    }
}
