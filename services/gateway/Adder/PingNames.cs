using System.Text.Json;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;

namespace Cluster.Gateway.Adder;

/// <summary>Reads the names that the peers give themselves in their pings.</summary>
internal static class PingNames
{
    /// <summary>Returns the names by peer ID. A name may be empty.</summary>
    public static async Task<Dictionary<ByteString, string>> ReadAsync(ServiceClients peer, CancellationToken cancellationToken)
    {
        var pings = await peer.SendAsync(peer.Monitor.LatestAsync, new LatestRequest { Name = "ping" }, cancellationToken);
        return pings.Metrics.DistinctBy(static ping => ping.Peer)
            .ToDictionary(static ping => ping.Peer, static ping => ReadName(ping.Value));
    }

    /// <summary>Any peer may publish any text as its ping.</summary>
    private static string ReadName(string ping)
    {
        try
        {
            using var document = JsonDocument.Parse(ping);
            return document.RootElement is { ValueKind: JsonValueKind.Object } root
                && root.TryGetProperty("peer_name", out var name) && name.ValueKind == JsonValueKind.String ? name.GetString()! : "";
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return "";
        }
    }
}
