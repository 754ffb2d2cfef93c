using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Holders;
using Cluster.Web;
using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content.Reading;

/// <summary>
/// Asks another peer for all the blocks that the router will probably need, so that a path costs one round trip however deep it is. The
/// router still decides which of them are used. Thread-safe.
/// </summary>
internal sealed class PathPrefetcher(
    HolderFinder holders, KuboDenylist denylist, ContentCache cache, TimeProvider timeProvider, ILogger logger)
{
    // Together with the search for a holder that may follow, this stays below the ten seconds that the gateway promises.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMilliseconds(800);

    private readonly ClusterBlockService.ClusterBlockServiceClient _cluster = new(holders.Tunnels);
    private readonly SharedReads<IReadOnlyList<PathBlock>> _reads = new(timeProvider);

    /// <summary>Returns hashed blocks; none if there is no round trip to save, or if the peer does not send them in time.</summary>
    public async ValueTask<IReadOnlyList<PathBlock>> ReadAsync(Download download, RouteRequest request)
    {
        var holder = download.HasHolders ? holders.Order.Sort(download.Location.Holders).FirstOrDefault() : null;
        if (!download.IsPinned || holder is { Local: true } or { Offline: true } || Plan(request) is not { Paths.Count: > 0 } paths)
            return [];
        var fetch = new FetchPathsRequest { Pin = download.Location.Root, Peer = holder?.Peer ?? ByteString.Empty, Paths = paths };
        var blocks = await _reads.RunAsync(new(request.Root, CacheForm.Node, request.Path), download, token => FetchAsync(fetch, token));
        download.WasRelayed |= blocks.Count > 0;
        return blocks;
    }

    private static ReadPathsRequest.Types.Path ToMessage(IEnumerable<string> names) =>
        new() { Names = { names.Select(static name => ByteString.CopyFrom(UrlPath.Decode(name) ?? [])) } };

    /// <summary>Returns the paths that begin at the first entry which the cache cannot look into.</summary>
    private ReadPathsRequest Plan(RouteRequest request)
    {
        var path = request.Path.EndsWith('/') ? request.Path + SiteRouter.IndexName : request.Path;
        var (start, names) = (request.Root, new Queue<string>(path.Split('/', StringSplitOptions.RemoveEmptyEntries)));
        while (start.IsDefined && names.TryPeek(out var name) && FindCached(start, UrlPath.Decode(name) ?? []) is { } entry)
            (start, _) = (entry, names.Dequeue());
        if (!start.IsDefined || names.Count == 0)
            return new();
        var paths = new ReadPathsRequest { Start = start.ToByteString(), Paths = { ToMessage(names) } };
        if (request.Style == SiteStyle.Web && !Path.HasExtension(path))
            paths.Paths.Add(ToMessage(names.SkipLast(1).Append(names.Last() + ".html")));
        if (request.AppliesRules && start == request.Root)
            paths.Paths.Add([ToMessage([RedirectRules.FileName]), ToMessage([HeaderRules.FileName])]);
        return paths;
    }

    /// <summary>Returns the entry of a name, which is undefined if there is none; null if a block for that is not cached.</summary>
    private Cid? FindCached(Cid directory, byte[] name)
    {
        for (var (cid, depth) = (directory, 0); cache.TryGet<FileNode?>(new(cid, CacheForm.Node), out var node); depth++)
        {
            (cid, var isTable) = node is { IsDirectory: true } ? node.Find(name, depth) : default;
            if (!isTable)
                return cid;
        }

        return null;
    }

    private async Task<IReadOnlyList<PathBlock>> FetchAsync(FetchPathsRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var response = await _cluster.FetchPathsAsync(request, null, CallDeadline.After(CallTimeout), cancellationToken);

            // A trusted holder has asked its Kubo for each block by its CID, which is what the denylist needs.
            foreach (var block in request.Peer.IsEmpty ? [] : response.Blocks)
                denylist.MarkAllowed(block.Cid.ToCid());
            return response.Blocks;
        }
        catch (RpcException error)
        {
            var pin = request.Pin.ToCid();
            ContentLog.PathNotFetched(logger, pin, error.Status.Detail);
            return [];
        }
    }
}
