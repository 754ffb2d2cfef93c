using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Web.Routing;
using Ipld;

namespace Cluster.Gateway.Content.Links;

/// <summary>A signed link that consensus has accepted. Immutable.</summary>
internal sealed class VerifiedLink(string prefix, VerifyLinkResponse verified)
{
    /// <summary>The beginning of its URLs, <c>/link/TOKEN</c>.</summary>
    public string Prefix => prefix;

    public Cid Pin { get; } = verified.Terms.Cid.ToCid();

    /// <summary>The normalized path from the pin to the shared entry; empty for the whole pin.</summary>
    public string Path => verified.Terms.Path;

    /// <summary>The name of the shared entry; empty if it has none.</summary>
    public string Name => verified.Name;

    /// <summary>The path after the token under which a shared file is served.</summary>
    public string FilePath { get; } = GetFilePath(verified.Name);

    /// <summary>The expiry in seconds since 1970.</summary>
    public long Expires => verified.Terms.Expires;

    /// <summary>Whether a directory is listed even if it has an index page.</summary>
    public bool ListsFiles => verified.Terms.ListsFiles;

    /// <summary>The date of the files that have none, in seconds since 1970; 0 if it is unknown.</summary>
    public long Modified =>
        verified.Terms.Modified > 0 ? verified.Terms.Modified : verified.Terms.ClaimTime / TimeSpan.MicrosecondsPerSecond;

    public string KeyHash => verified.KeyHash;

    /// <summary>The link to a file ends with its name, because download tools save it under the last part of the URL.</summary>
    public static string GetFilePath(string name) => "/" + UrlPath.Encode(Encoding.UTF8.GetBytes(name));
}
