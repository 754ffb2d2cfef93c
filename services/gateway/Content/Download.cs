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
    /// Whether some peers should have the whole root. Otherwise its blocks are searched for one by one, and are not cached, because only
    /// the search tells whether they are still stored and allowed.
    /// </summary>
    public bool HasHolders => location.Verdict == ServingVerdict.Pinned;

    /// <summary>Whether any of the content has come from another peer.</summary>
    public bool WasRelayed { get; set; }

    /// <summary>The peer at which a search found the previous block.</summary>
    public ByteString LikelyPeer { get; set; } = ByteString.Empty;

    /// <summary>Counts the request as a running download. A small answer from memory ends at once, and is never counted.</summary>
    /// <exception cref="LimitException">The peer is busy.</exception>
    public void BeginReading() => context.BeginDownload();
}
