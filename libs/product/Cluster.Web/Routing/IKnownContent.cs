using Cluster.Web.Rules;
using Ipld;

namespace Cluster.Web.Routing;

/// <summary>The hashed content that the router may use. No method does I/O.</summary>
public interface IKnownContent
{
    /// <summary>Returns whether a CID is taken down, whatever its version and codec.</summary>
    bool IsDenied(Cid cid);

    /// <summary>Returns whether a raw or DAG-PB block has been read.</summary>
    /// <param name="cid">The block.</param>
    /// <param name="node">Its node; null if it is no UnixFS.</param>
    bool TryGetNode(Cid cid, out FileNode? node);

    /// <summary>Returns the rules of a file <c>_redirects</c>; null if it has not been parsed.</summary>
    RedirectRules? FindRedirects(Cid file, SiteStyle style);

    /// <summary>Returns the rules of a file <c>_headers</c>; null if it has not been parsed.</summary>
    HeaderRules? FindHeaders(Cid file);
}
