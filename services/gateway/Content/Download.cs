using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Http;
using Cluster.Web;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Content;

/// <summary>A request whose root has been looked up. Shared reads may outlive the request, so they must not use its context.</summary>
internal sealed class Download(RequestContext context, ContentRequest request, ContentLocation location)
{
    public RequestContext Context => context;

    public ContentRequest Request => request;

    public ContentLocation Location => location;

    /// <summary>The root, in the version in which the reader wrote it.</summary>
    public Cid Root { get; } = request.IsSite && !location.Root.IsEmpty ? location.Root.ToCid() : request.Cid;

    /// <summary>The style of the site on a host of its own. Links by path always have the style <c>ipfs</c>.</summary>
    public SiteStyle Style => location.WebStyle && request.Origin is not null ? SiteStyle.Web : SiteStyle.Ipfs;

    /// <summary>
    /// Whether some peers should have the whole root. Otherwise its blocks are not cached, because only a search tells whether they are
    /// still stored and allowed.
    /// </summary>
    public bool IsPinned => location.Verdict == ServingVerdict.Pinned;

    /// <summary>
    /// Whether the content is read from the gateways of the holders' IPFS daemons. Otherwise it comes from the cluster's block reader,
    /// which also reaches shards, followers and lower clusters.
    /// </summary>
    public bool HasHolders { get; private set; } = location.Verdict == ServingVerdict.Pinned
        && (!location.HasUntrustedHolders || location.Holders.Any(static holder => holder is { Allocated: true, Offline: false }));

    /// <summary>Whether any of the content has come from another peer.</summary>
    public bool WasRelayed { get; set; }

    /// <summary>The holder whose response has just broken off without blame. It has failed if another one continues.</summary>
    public ContentHolder? InterruptedHolder { get; set; }

    /// <summary>The peer at which a search found the previous block.</summary>
    public ByteString LikelyPeer { get; set; } = ByteString.Empty;

    /// <summary>Runs a read. If the holders fail and the block reader has other sources, it runs it again without holders.</summary>
    public async Task<T> ReadWithFallbackAsync<T>(Func<Task<T>> readAsync)
    {
        var hadHolders = HasHolders;
        try
        {
            return await readAsync();
        }
        catch (ContentException error) when (hadHolders && error.Status == 503 && (location.HasUntrustedHolders || error.HasIndirectHolder))
        {
            HasHolders = false;
            return await readAsync();
        }
    }

    /// <summary>Counts the request as a running download. A small answer from memory ends at once, and is never counted.</summary>
    /// <exception cref="LimitException">The peer is busy.</exception>
    public void BeginReading() => context.BeginDownload();
}
