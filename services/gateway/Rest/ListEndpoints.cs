using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Json;
using Cluster.Model;
using Google.Protobuf;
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
        if (ListParameters.FindError(exchange.Query, ["filter", "local"]) is { } wrong) return exchange.SendErrorAsync(400, wrong);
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

    private async ValueTask StatusesAsync(RequestContext exchange)
    {
        if (ReadStatusQuery(exchange, out StatusAllRequest request) is { } error)
        {
            await exchange.SendErrorAsync(400, error);
            return;
        }

        bool hasCids = request.Cids.Count > 0;
        ByteString[] cids = await Task.WhenAll(request.Cids.Select(SubstituteAsync));
        request.Cids.Clear();
        request.Cids.Add(cids);
        await NdjsonResponse.WriteAsync<GlobalPinInfoBatch>(exchange, peer, "StatusAll", options => peer.Cluster.StatusAll(request, options), Write, isShort: hasCids);

        async Task<ByteString> SubstituteAsync(ByteString cid) =>
            await peer.FindSubstituteAsync(cid, exchange.Aborted) is { } other
            && await peer.FindExactPinAsync(cid, exchange.Aborted) is null ? other.Cid : cid;

        int Write(PooledBufferWriter to, GlobalPinInfoBatch message, List<string> failures) =>
            WriteStatuses(to, hasCids && request.StatusMask != 0 ? Filter(message, (Model.TrackerStatus)request.StatusMask) : message, failures);
    }

    /// <summary>Parses the query of <c>GET /pins</c>, and returns its error or null.</summary>
    private static string? ReadStatusQuery(RequestContext exchange, out StatusAllRequest request)
    {
        request = new StatusAllRequest { Local = PinEndpoints.IsLocal(exchange) };
        if (ListParameters.FindError(exchange.Query, ["filter", "cids", "local"]) is { } wrong) return wrong;
        if (!TrackerStatuses.TryParseFilter(exchange.Query.Get("filter"), out Model.TrackerStatus filter)) return "invalid filter value";
        request.StatusMask = (int)filter;
        string cids = exchange.Query.Get("cids");
        if (cids.Length == 0) return null;
        foreach (Range range in cids.AsSpan().Split(','))
        {
            if (!Cid.TryParse(cids.AsSpan(range), out Cid cid, out string error)) return $"error decoding Cid: {error}";
            request.Cids.Add(cid.ToByteString());
            if (request.Cids.Count > MaxCids) return $"more than {MaxCids} cids";
        }

        return null;
    }

    /// <summary>Applies a filter to the statuses of named CIDs, which consensus returns whole.</summary>
    private static GlobalPinInfoBatch Filter(GlobalPinInfoBatch message, Model.TrackerStatus filter)
    {
        foreach (Contracts.V1.GlobalPinInfo status in message.Items)
        {
            Contracts.V1.PinInfo[] matching = [.. status.Peers.Where(entry => ((Model.TrackerStatus)(int)entry.Status).Matches(filter))];
            status.Peers.Clear();
            status.Peers.Add(matching);
        }

        return new GlobalPinInfoBatch { Items = { message.Items.Where(status => status.Peers.Count > 0) }, Failures = { message.Failures } };
    }

    private ValueTask RecoverAsync(RequestContext exchange)
    {
        if (ListParameters.FindError(exchange.Query, ["local"]) is { } wrong) return exchange.SendErrorAsync(400, wrong);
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
