using Cluster.Web.Rules;
using Ipld;

namespace Cluster.Web.Routing;

/// <summary>A result of the router: an answer, or what it must know before it can give one.</summary>
public abstract record Route
{
    /// <summary>The blocks on which the result rests. All are below the root, and none is denied.</summary>
    public IReadOnlyList<Cid> Blocks { get; internal set; } = [];

    /// <summary>The headers that <c>_headers</c> gives the answer.</summary>
    public IReadOnlyList<HeaderChange> Headers { get; internal set; } = [];

    /// <summary>Whether the site has no file at the requested path, so that the answer is a 404 or a rewrite in its place.</summary>
    public bool LacksFile { get; internal set; }
}

/// <summary>The router needs a block. Read and hash it, and route again.</summary>
public sealed record NodeNeeded(Cid Cid) : Route;

/// <summary>The router needs <c>_redirects</c> or <c>_headers</c>, as the name of the file says. Parse it, and route again.</summary>
public sealed record RulesNeeded(SiteEntry File) : Route;

/// <summary>A file to send, or in the style <c>ipfs</c> a symbolic link.</summary>
/// <param name="Status">200, or the status of an error page.</param>
/// <param name="File">The file, with its node.</param>
/// <param name="IsIndex">Whether it was requested under the path of its directory.</param>
public sealed record FileRoute(int Status, SiteEntry File, bool IsIndex) : Route;

/// <summary>A directory whose entries are to be listed.</summary>
public sealed record ListingRoute(SiteEntry Directory) : Route;

/// <summary>The entry that a path names, whatever it is. Its block has not been read.</summary>
public sealed record EntryRoute(SiteEntry Entry) : Route;

/// <summary>The path ends at or leads through a block that is no UnixFS, such as DAG-CBOR.</summary>
/// <param name="Entry">That block.</param>
/// <param name="Rest">The path below it, without a final slash; empty if it ends there.</param>
public sealed record ForeignRoute(SiteEntry Entry, string Rest) : Route;

/// <summary>A redirect. Its location includes the reader's query.</summary>
public sealed record RedirectRoute(int Status, string Location) : Route;

/// <summary>An error for which the content has no page.</summary>
public sealed record ErrorRoute(int Status, string Message) : Route
{
    /// <summary>The text of the status 410 for content that is denied.</summary>
    public const string DeniedMessage = "the operator of this gateway has taken this content down";

    internal static ErrorRoute FromRule(int status) => new(status, $"a rule of this site answers this path with the status {status}");
}
