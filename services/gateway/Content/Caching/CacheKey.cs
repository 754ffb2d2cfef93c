using Ipld;

namespace Cluster.Gateway.Content.Caching;

/// <summary>The things that the cache keeps about a CID.</summary>
internal enum CacheForm
{
    /// <summary>The parsed block. For a file of one block it includes the bytes.</summary>
    Node,

    /// <summary>The bytes of a file of several blocks.</summary>
    Body,

    Brotli,
    Gzip,
    IpfsRedirects,
    WebRedirects,
    Headers,

    /// <summary>The type that Kubo finds in the bytes of the file.</summary>
    MediaType,

    /// <summary>Whether the block, or a path below it, is on Kubo's denylist.</summary>
    Listing,
}

/// <summary>The key of an entry of the cache.</summary>
/// <param name="Cid">The content.</param>
/// <param name="Form">The thing that is kept about it.</param>
/// <param name="Detail">The path of a <see cref="CacheForm.Listing"/>.</param>
internal readonly record struct CacheKey(Cid Cid, CacheForm Form, string Detail = "");
