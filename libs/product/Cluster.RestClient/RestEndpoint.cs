namespace Cluster.RestClient;

/// <summary>An endpoint of the API.</summary>
/// <param name="Scheme"><c>http</c>, <c>https</c> or <c>libp2p</c>: the scheme of its URLs.</param>
/// <param name="Authority">Host and port in URLs and in the header <c>Host</c>.</param>
/// <param name="Dial">Opens a connection, encrypted if the scheme requires it.</param>
public sealed record RestEndpoint(string Scheme, string Authority, Func<CancellationToken, Task<Stream>> Dial)
{
    /// <summary>The path below which a reverse proxy offers the API, without a final slash; usually empty.</summary>
    public string BasePath { get; init; } = string.Empty;

    /// <summary>The options for following a redirect to another address; null for a Unix socket or libp2p, which are never left.</summary>
    public EndpointOptions? Options { get; init; }

    /// <summary>Behind a proxy for plain HTTP the request line carries the whole URL.</summary>
    public bool NeedsAbsoluteTarget { get; init; }

    /// <summary>For the proxy, not for the peer; null for none.</summary>
    public string? ProxyAuthorization { get; init; }
}
