namespace Cluster.Web;

/// <summary>The conventions by which the paths of a site become answers.</summary>
public enum SiteStyle
{
    /// <summary>Follows the IPFS gateway specifications. All links by path or by CID have this style.</summary>
    Ipfs,

    /// <summary>Follows static hosts: clean URLs, <c>404.html</c>, and Netlify's <c>_redirects</c> and <c>_headers</c>.</summary>
    Web,
}
