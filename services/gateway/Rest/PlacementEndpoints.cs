using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Json;
using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;

namespace Cluster.Gateway.Rest;

/// <summary>Serves drain, maintenance, repair, rebalance and the moves of single pins.</summary>
internal sealed class PlacementEndpoints(ServiceClients clients)
{
    // A plan reads the sizes of all pins.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(30);

    public IEnumerable<Route> Routes =>
    [
        new("GET", "/orders", Permission.ReadCluster, ListAsync),
        .. GetRoutes("/orders/repair", OrderType.Repair),
        .. GetRoutes("/orders/rebalance", OrderType.Rebalance),
        .. GetRoutes("/orders/drain/{peer}", OrderType.Drain),
        .. GetRoutes("/orders/maintenance/{peer}", OrderType.Maintenance).Where(static route => route.Method != "GET"),
        new("GET", "/moves/{hash}", Permission.ReadPins, WithCid((exchange, cid) => SurveyAsync(exchange, new() { Cid = cid }))),
        new("POST", "/moves/{hash}", Permission.Admin, WithCid(MoveAsync)),
    ];

    private static RequestHandler WithCid(Func<RequestContext, ByteString, ValueTask> handle) => exchange =>
        Cid.TryParse(exchange.Parameters["hash"], out var cid, out var error)
            ? handle(exchange, cid.ToByteString())
            : exchange.SendErrorAsync(400, $"error decoding Cid: {error}");

    private static RequestHandler WithOrder(OrderType type, Func<RequestContext, PlacementOrder, ValueTask> handle) => exchange =>
    {
        if (type is OrderType.Repair or OrderType.Rebalance)
            return handle(exchange, new PlacementOrder { Type = type });
        return PeerId.TryParse(exchange.Parameters["peer"], out var peer, out var error)
            ? handle(exchange, new PlacementOrder { Type = type, Peer = peer.ToByteString() })
            : exchange.SendErrorAsync(400, $"error decoding Peer ID: {error}");
    };

    private Route[] GetRoutes(string pattern, OrderType type) =>
    [
        new("GET", pattern, Permission.Admin, WithOrder(type, (exchange, order) => SurveyAsync(exchange, new() { Order = order }))),
        new("POST", pattern, Permission.Admin, WithOrder(type, StartAsync)),
        new("DELETE", pattern, Permission.Admin, WithOrder(type, CancelAsync)),
    ];

    private ValueTask StartAsync(RequestContext exchange, PlacementOrder order)
    {
        var duration = GoDuration.Zero;
        if (order.Type == OrderType.Maintenance && !GoDuration.TryParse(exchange.Query.Get("for"), out duration, out _))
            return exchange.SendErrorAsync(400, "parameter for: expected a duration such as 2h");
        var request = new StartOrderRequest { Order = order, DurationNanoseconds = duration.Nanoseconds };
        return ChangeAsync(exchange, "StartOrder", options => clients.Placement.StartOrderAsync(request, options));
    }

    private ValueTask CancelAsync(RequestContext exchange, PlacementOrder order) =>
        ChangeAsync(exchange, "CancelOrder", options => clients.Placement.CancelOrderAsync(new() { Order = order }, options));

    private ValueTask MoveAsync(RequestContext exchange, ByteString cid)
    {
        var request = new MovePinRequest { Cid = cid };
        foreach (var text in exchange.Query.Get("to").Split(','))
        {
            if (!PeerId.TryParse(text, out var peer, out _))
                return exchange.SendErrorAsync(400, $"parameter to: \"{text}\" is not a peer ID");
            request.Peers.Add(peer.ToByteString());
        }

        return ChangeAsync(exchange, "MovePin", options => clients.Placement.MovePinAsync(request, options));
    }

    private async ValueTask ChangeAsync<T>(RequestContext exchange, string name, Func<CallOptions, AsyncUnaryCall<T>> send)
    {
        await clients.UnaryAsync(name, send, CallTimeout, exchange.Aborted).ConfigureAwait(false);
        exchange.SendEmpty(204, json: true);
    }

    private async ValueTask SurveyAsync(RequestContext exchange, SurveyMovesRequest request)
    {
        var response = await clients
            .UnaryAsync("SurveyMoves", options => clients.Placement.SurveyMovesAsync(request, options), CallTimeout, exchange.Aborted)
            .ConfigureAwait(false);
        var buffer = exchange.Scratch;
        PlacementJson.Write(buffer, response.Report);
        await exchange.AnswerJsonAsync(200, buffer).ConfigureAwait(false);
    }

    private async ValueTask ListAsync(RequestContext exchange)
    {
        var response = await clients
            .UnaryAsync("ListOrders", options => clients.Placement.ListOrdersAsync(new(), options), CallTimeout, exchange.Aborted)
            .ConfigureAwait(false);
        var buffer = exchange.Scratch;
        PlacementJson.Write(buffer, response);
        await exchange.AnswerJsonAsync(200, buffer).ConfigureAwait(false);
    }
}
