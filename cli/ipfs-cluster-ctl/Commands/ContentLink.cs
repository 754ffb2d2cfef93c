using Cluster.Contracts.Api.V1;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>The link with which <c>add</c> ends on a terminal.</summary>
internal static class ContentLink
{
    /// <summary>The line for an add without a pin, whose content the content gateway does not serve.</summary>
    public const string NoPin = "no link, because only pinned content is served. To get one, add it without --no-pin";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns a line with the link. The add has succeeded, so a peer that names no gateway is no error.</summary>
    public static async Task<string> DescribeAsync(ClusterClient client, Cid cid, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(RequestTimeout);
        try
        {
            var overview = await client.CallAsync<Overview>(new GetOverviewRequest { Brief = true }, timeout.Token);
            return overview.GatewayNeedsKey
                ? $"to share it: ipfs-cluster-ctl link {cid}"
                : Describe(cid, overview.Gateways, client.Endpoints[0].Authority);
        }
        catch (Exception error) when (error is ClusterApiException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return $"link: ipfs://{cid} (the peer did not name a gateway)";
        }
    }

    /// <summary>Returns the line for a peer's gateways. A link to loopback leads nowhere if the peer is on another machine.</summary>
    /// <param name="cid">The root of the add.</param>
    /// <param name="gateways">The URLs that the peer names.</param>
    /// <param name="peerAuthority">The host and port under which the client has reached the peer.</param>
    public static string Describe(Cid cid, IEnumerable<string> gateways, string peerAuthority)
    {
        var isLocal = peerAuthority == "unix" || ParseUrl($"http://{peerAuthority}") is { IsLoopback: true };
        var urls = gateways.Select(gateway => ParseUrl($"{gateway}/ipfs/{cid}")).OfType<Uri>().ToList();

        // The URL is written escaped, so that it cannot control the terminal.
        return urls.Find(url => isLocal || !url.IsLoopback) is { } usable ? $"link: {usable.AbsoluteUri}"
            : urls is [var first, ..] ? $"link: {first.AbsoluteUri} (only on the peer's machine; see api.content.listen_multiaddress)"
            : $"link: ipfs://{cid} (for an HTTP link, set api.restapi.console.gateways)";
    }

    private static Uri? ParseUrl(string text) => Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null;
}
