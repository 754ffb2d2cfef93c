using System.Buffers;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Json;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Ipld;
using Libp2p;

namespace Cluster.Gateway.Rest;

/// <summary>Serves the counted copies and the names of peers.</summary>
internal sealed class CensusEndpoints(ServiceClients clients)
{
    // Peers of v1.1.6 list all their pins for a count.
    private static readonly TimeSpan CountTimeout = TimeSpan.FromMinutes(30);

    public IEnumerable<Route> Routes =>
    [
        new("GET", "/health/copies", Permission.ReadCluster, CountAsync),
        new("GET", "/health/copies/pins", Permission.ReadPins, ListAsync),
        new("GET", "/health/copies/pins/{hash}", Permission.ReadPins, GetAsync),
        new("GET", "/health/names", Permission.ReadCluster, ListNamesAsync),
    ];

    /// <returns>The error for the client; null if the parameter is valid.</returns>
    private static string? ReadStopping(RequestContext exchange, RepeatedField<ByteString> peers)
    {
        foreach (var text in exchange.Query.Pairs.Where(pair => pair.Key == "stopping").SelectMany(pair => pair.Value.Split(',')))
        {
            if (!PeerId.TryParse(text, out var peer, out _))
                return $"parameter stopping: \"{text}\" is not a peer ID";
            peers.Add(peer.ToByteString());
        }

        return exchange.Query.Error;
    }

    private static int WritePage(PooledBufferWriter output, ListCopiesResponse page, List<string> errors)
    {
        foreach (var pin in page.Pins)
        {
            CensusJson.Write(output, pin);
            output.Write("\n"u8);
        }

        return page.Pins.Count;
    }

    private ValueTask CountAsync(RequestContext exchange)
    {
        var request = new CountCopiesRequest();
        return ReadStopping(exchange, request.Stopping) is { } error
            ? exchange.SendErrorAsync(400, error)
            : RespondAsync(exchange, "CountCopies", options => clients.Census.CountCopiesAsync(request, options), CensusJson.Write);
    }

    private ValueTask ListAsync(RequestContext exchange)
    {
        var request = new ListCopiesRequest();
        return ReadStopping(exchange, request.Stopping) is { } error
            ? exchange.SendErrorAsync(400, error)
            : NdjsonResponse.WriteAsync(exchange, clients, "ListCopies", options => clients.Census.ListCopies(request, options), WritePage);
    }

    private ValueTask GetAsync(RequestContext exchange) => Cid.TryParse(exchange.Parameters["hash"], out var cid, out var error)
        ? RespondAsync(
            exchange, "GetCopies", options => clients.Census.GetCopiesAsync(new() { Cid = cid.ToByteString() }, options),
            static (output, response) => CensusJson.Write(output, response.Pin))
        : exchange.SendErrorAsync(400, $"error decoding Cid: {error}");

    private ValueTask ListNamesAsync(RequestContext exchange) =>
        RespondAsync(exchange, "ListPeerNames", options => clients.Census.ListPeerNamesAsync(new(), options), CensusJson.Write);

    private async ValueTask RespondAsync<T>(
        RequestContext exchange, string name, Func<CallOptions, AsyncUnaryCall<T>> send, Action<IBufferWriter<byte>, T> write)
    {
        var response = await clients.UnaryAsync(name, send, CountTimeout, exchange.Aborted).ConfigureAwait(false);
        var buffer = exchange.Scratch;
        write(buffer, response);
        await exchange.AnswerJsonAsync(200, buffer).ConfigureAwait(false);
    }
}
