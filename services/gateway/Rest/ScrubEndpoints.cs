using System.Buffers;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Grpc.Core;
using Ipld;
using Libp2p;

namespace Cluster.Gateway.Rest;

/// <summary>Starts scrubs and serves their progress.</summary>
internal sealed class ScrubEndpoints(ServiceClients clients)
{
    public IEnumerable<Route> Routes =>
    [
        new("POST", "/scrub", Permission.Admin, exchange => ScrubAsync(exchange, start: true)),
        new("GET", "/scrub", Permission.ReadCluster, exchange => ScrubAsync(exchange, start: false)),
    ];

    private static void Write(IBufferWriter<byte> output, ScrubPeersResponse response)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        json.WriteStartArray("peers");
        foreach (var item in response.Items)
        {
            json.WriteStartObject();
            json.WriteString("peer", item.Peer.ToPeerId().ToString());
            json.WriteNumber("copies", item.Progress.Copies);
            json.WriteNumber("bytes", item.Progress.Bytes);
            json.WriteNumber("remaining", item.Progress.Remaining);
            json.WriteNumber("remaining_bytes", item.Progress.RemainingBytes);
            json.WriteNumber("damaged", item.Progress.Damaged);
            json.WriteString("damage", item.Progress.Damage);
            json.WriteString("error", item.Progress.Error);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private ValueTask ScrubAsync(RequestContext exchange, bool start)
    {
        Cid cid = default;
        PeerId peer = default;
        if (exchange.Query.Get("cid") is { Length: > 0 } cidText && !Cid.TryParse(cidText, out cid, out var error))
            return exchange.SendErrorAsync(400, $"error decoding Cid: {error}");
        if (exchange.Query.Get("peer") is { Length: > 0 } peerText && !PeerId.TryParse(peerText, out peer, out error))
            return exchange.SendErrorAsync(400, $"error decoding Peer ID: {error}");
        var scrub = new ScrubRequest { Cid = cid.ToByteString(), Start = start };
        return RespondAsync(exchange, new ScrubPeersRequest { Scrub = scrub, Peer = peer.ToByteString() });
    }

    private async ValueTask RespondAsync(RequestContext exchange, ScrubPeersRequest request)
    {
        try
        {
            var response = await clients.UnaryAsync(
                "ScrubPeers", options => clients.Scrubs.ScrubPeersAsync(request, options), ServiceClients.CallDeadline, exchange.Aborted);
            var buffer = exchange.Scratch;
            Write(buffer, response);
            await exchange.AnswerJsonAsync(200, buffer);
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.NotFound or StatusCode.InvalidArgument)
        {
            await exchange.SendErrorAsync(error.StatusCode == StatusCode.NotFound ? 404 : 400, error.Status.Detail);
        }
    }
}
