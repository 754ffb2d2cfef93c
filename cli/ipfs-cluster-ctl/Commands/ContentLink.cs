using Cluster.Contracts.Api.V1;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>The link with which <c>add</c> ends on a terminal.</summary>
internal static class ContentLink
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns a line with the link. The add has succeeded, so a peer that names no gateway is no error.</summary>
    public static async Task<string> DescribeAsync(ClusterClient client, Cid cid, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(RequestTimeout);
        try
        {
            var overview = await client.CallAsync<Overview>(new GetOverviewRequest { Brief = true }, timeout.Token);

            // The URL is written escaped, so that it cannot control the terminal.
            return overview.Gateways is [var gateway, ..] && Uri.TryCreate($"{gateway}/ipfs/{cid}", UriKind.Absolute, out var url)
                ? "link: " + url.AbsoluteUri
                : $"link: ipfs://{cid} (for an HTTP link, set api.restapi.console.gateways)";
        }
        catch (Exception error) when (error is ClusterApiException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return $"link: ipfs://{cid} (the peer did not name a gateway)";
        }
    }
}
