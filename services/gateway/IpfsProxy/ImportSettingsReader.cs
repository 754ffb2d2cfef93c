using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>Requests the <see cref="ImportSettings"/> for each add, because Kubo applies changes without a restart. Thread-safe.</summary>
internal sealed class ImportSettingsReader(ServiceClients peer, IpfsRpcClient daemon, ILogger logger)
{
    private const int MaxResponseBytes = 64 * 1024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private volatile ImportSettings _last = ImportSettings.Default;

    /// <summary>Returns the settings, or the last ones while the IPFS daemon is down: other peers can still take the blocks.</summary>
    public async Task<ImportSettings> ReadAsync(RequestContext exchange)
    {
        using var deadline = new Deadline(RequestTimeout, peer.Time, exchange.Aborted);
        try
        {
            return _last = ImportSettings.Parse(await RequestAsync(exchange, deadline.Token) as JsonObject);
        }
        catch (Exception error) when (error is HttpRequestException or RpcException or JsonException || deadline.HasExpired)
        {
            GatewayLog.ImportSettingsUnread(logger, error.Message);
            return _last;
        }
    }

    private async Task<JsonNode?> RequestAsync(RequestContext exchange, CancellationToken cancellationToken)
    {
        using HttpRequestMessage request = daemon.CreateCommand(exchange, "config?arg=Import");
        using HttpResponseMessage response = await daemon.Http.SendAsync(request, cancellationToken);
        switch (response.StatusCode)
        {
            case HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized:
                // The client's credentials may allow nothing but its own command.
                var key = new ConfigKeyRequest { Path = "Import" };
                return JsonNode.Parse((await peer.Connector.ConfigKeyAsync(key, cancellationToken: cancellationToken)).Json);
            case HttpStatusCode.NotFound or HttpStatusCode.InternalServerError:
                // Older repositories and other IPFS daemons have no such section.
                return null;
            default:
                await response.EnsureSuccessStatusCode().Content.LoadIntoBufferAsync(MaxResponseBytes, cancellationToken);
                return (JsonNode.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken)) as JsonObject)?["Value"];
        }
    }
}
