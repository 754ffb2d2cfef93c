using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Json;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.Rest;

/// <summary>Serves lists as streams: allocations, statuses, recovered pins and peers.</summary>
internal sealed class ListEndpoints(ServiceClients peer)
{
    // Higher than any request of the maximum length can reach with valid CIDs.
    private const int MaxCids = 10_000;

    public IEnumerable<Route> Routes =>
    [
        new("GET", "/peers", Permission.ReadCluster, PeersAsync),
        new("GET", "/allocations", Permission.ReadOwnPins, AllocationsAsync),
        new("GET", "/pins", Permission.ReadOwnPins, StatusesAsync),
        new("POST", "/pins/recover", Permission.Admin, RecoverAsync),
    ];

    private ValueTask PeersAsync(RequestContext exchange) =>
        NdjsonResponse.WriteAsync(exchange, peer, "Peers", options => peer.Cluster.Peers(new PeersRequest(), options), static (to, message, _) =>
        {
            foreach (Contracts.V1.PeerInfo info in message.Peers)
            {
                ApiJsonWriter.Write(to, info.ToModel());
                to.Append((byte)'\n');
            }

            return message.Peers.Count;
        }, isShort: true);

    private ValueTask AllocationsAsync(RequestContext exchange)
    {
        string filter = exchange.Query.Get("filter");
        var request = new AllocationsRequest();
        if (filter.Length > 0)
        {
            if (!PinTypes.TryParseFilter(filter, out Model.PinType types)) return exchange.SendErrorAsync(400, "invalid filter value");
            if (types != Model.PinType.All)
            {
                foreach (Model.PinType type in (ReadOnlySpan<Model.PinType>)[Model.PinType.Data, Model.PinType.Meta, Model.PinType.ClusterDag, Model.PinType.Shard])
                    if ((types & type) != 0) request.Types_.Add((Contracts.V1.PinType)type.ToStoredIndex());
            }
        }

        return NdjsonResponse.WriteAsync(exchange, peer, "Allocations", options => peer.Cluster.Allocations(request, options), static (to, message, _) =>
        {
            foreach (Contracts.V1.Pin pin in message.Pins)
            {
                PinJson.WriteStored(to, pin);
                to.Append((byte)'\n');
            }

            return message.Pins.Count;
        });
    }

    private ValueTask StatusesAsync(RequestContext exchange)
    {
        var request = new StatusAllRequest { Local = PinEndpoints.IsLocal(exchange) };
        string cids = exchange.Query.Get("cids");
        if (cids.Length > 0)
        {
            foreach (Range range in cids.AsSpan().Split(','))
            {
                if (!Cid.TryParse(cids.AsSpan(range), out Cid cid, out string error)) return exchange.SendErrorAsync(400, $"error decoding Cid: {error}");
                request.Cids.Add(cid.ToByteString());
                if (request.Cids.Count > MaxCids) return exchange.SendErrorAsync(400, $"more than {MaxCids} cids");
            }
        }
        else
        {
            if (!TrackerStatuses.TryParseFilter(exchange.Query.Get("filter"), out Model.TrackerStatus filter)) return exchange.SendErrorAsync(400, "invalid filter value");
            request.StatusMask = (int)filter;
        }

        return NdjsonResponse.WriteAsync<GlobalPinInfoBatch>(exchange, peer, "StatusAll", options => peer.Cluster.StatusAll(request, options), WriteStatuses, isShort: cids.Length > 0);
    }

    private ValueTask RecoverAsync(RequestContext exchange)
    {
        var request = new RecoverAllRequest { Local = PinEndpoints.IsLocal(exchange) };
        return NdjsonResponse.WriteAsync<GlobalPinInfoBatch>(exchange, peer, "RecoverAll", options => peer.Cluster.RecoverAll(request, options), WriteStatuses);
    }

    private static int WriteStatuses(PooledBufferWriter to, GlobalPinInfoBatch message, List<string> failures)
    {
        foreach (Contracts.V1.GlobalPinInfo status in message.Items)
        {
            PinInfoJson.Write(to, status);
            to.Append((byte)'\n');
        }

        foreach (StatusFailure failure in message.Failures) failures.Add(failure.Error.Message);
        return message.Items.Count;
    }
}
