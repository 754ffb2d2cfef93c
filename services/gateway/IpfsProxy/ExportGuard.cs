using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>
/// Keeps a <c>dag/export</c> from a Kubo that would crash at one of its blocks (see <see cref="ExportRule"/>). Such a Kubo first lists the
/// blocks, with the credentials and the limits of the client. Thread-safe.
/// </summary>
internal sealed class ExportGuard(ServiceClients peer, IpfsRpcClient daemon)
{
    private const string Export = "/api/v0/dag/export";
    private const string Listing = "?recursive=true&unique=true";

    private static readonly TimeSpan InspectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Rejects a request for an export that must not be forwarded.</summary>
    public async ValueTask RequireSafeAsync(RequestContext exchange)
    {
        // Kubo takes a further segment of the path for the argument.
        var path = exchange.Target.RawPath;
        if (exchange.Method != "POST" || !$"{path}/".StartsWith($"{Export}/", StringComparison.Ordinal))
            return;
        var options = exchange.Query.Pairs.Where(static pair => pair.Key is "arg" or "offline" or "local" or "L" or "timeout")
            .Select(static pair => $"&{pair.Key}={Uri.EscapeDataString(pair.Value)}");
        var offline = exchange.Query.GetFlag("local-only") == true && exchange.Query.GetFlag("offline") is null ? "&offline=true" : "";
        if (await FindObstacleAsync(exchange, $"refs{path[Export.Length..]}{Listing}{string.Concat(options)}{offline}") is { } obstacle)
            throw new ProxyException(500, obstacle);
    }

    /// <summary>Returns the reason why a stored DAG must not be exported, or null.</summary>
    public Task<string?> FindObstacleAsync(RequestContext exchange, Cid root) =>
        FindObstacleAsync(exchange, $"refs{Listing}&offline=true&arg={root}");

    private async Task<string?> FindObstacleAsync(RequestContext exchange, string command)
    {
        if (await IsAlwaysSafeAsync(exchange.Aborted))
            return null;
        using var request = daemon.CreateCommand(exchange, command);
        try
        {
            // The export meets the same refusal or damage as the list, and reports it in its own way.
            using var response = await daemon.Http.SendAsync(request, exchange.Aborted);
            if (!response.IsSuccessStatusCode)
                return null;
            using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(exchange.Aborted));
            while (await lines.ReadLineAsync(exchange.Aborted) is { } line)
            {
                var entry = JsonNode.Parse(line) as JsonObject;
                if (Cid.TryParse(entry?["Ref"]?.ToString() ?? "", out var block, out _) && !ExportRule.Allows(block))
                    return $"Kubo before 0.43 would crash at the long BLAKE3 digest of {block}. Use ipfs-cluster-ctl for this content";

                // An export would have its time anew, and so get further than the list.
                if (entry?["Err"]?.ToString() is { Length: > 0 } error && HasTimeout(exchange))
                    return error;
            }

            return null;
        }
        catch (Exception error) when (error is HttpRequestException or IOException or JsonException)
        {
            return $"could not list the blocks before their export: {error.Message}";
        }
    }

    private static bool HasTimeout(RequestContext exchange) => exchange.Query.Pairs.Any(static pair => pair.Key == "timeout");

    private async Task<bool> IsAlwaysSafeAsync(CancellationToken cancellationToken)
    {
        try
        {
            var options = new CallOptions(null, peer.Time.GetUtcNow().UtcDateTime + InspectTimeout, cancellationToken);
            var store = await peer.StoredBlocks.DescribeStoreAsync(new() { ExportRoot = ByteString.Empty }, options);
            return store.ExportSafety == ExportSafety.Safe;
        }
        catch (RpcException)
        {
            // The connector is away, and reads must work without it.
            return false;
        }
    }
}
