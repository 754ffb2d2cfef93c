using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Json;
using Cluster.Hosting.Clients;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.Rest;

/// <summary>Serves requests for single pins.</summary>
internal sealed class PinEndpoints(ServiceClients peer)
{
    public IEnumerable<Route> Routes =>
    [
        new("GET", "/allocations/{hash}", Permission.ReadOwnPins, AllocationAsync),
        new("GET", "/pins/{hash}", Permission.ReadOwnPins, StatusAsync),
        new("POST", "/pins/{hash}", Permission.WritePins, PinAsync),
        new("DELETE", "/pins/{hash}", Permission.WritePins, UnpinAsync),
        new("POST", "/pins/{hash}/recover", Permission.WritePins, RecoverAsync),
        new("POST", "/pins/{namespace:ipfs|ipns|ipld}/{path*}", Permission.WritePins, PinPathAsync),
        new("DELETE", "/pins/{namespace:ipfs|ipns|ipld}/{path*}", Permission.WritePins, UnpinPathAsync),
    ];

    /// <summary>Whether only the contacted peer is queried. Only the exact value "true" counts.</summary>
    internal static bool IsLocal(RequestContext exchange) => exchange.Query.Get("local") == "true";

    private async ValueTask AllocationAsync(RequestContext exchange)
    {
        if (!TryRead(exchange, out Cid cid, out _, out string error)) await exchange.SendErrorAsync(400, error);
        else
        {
            Contracts.V1.Pin pin = await peer.FindExactPinAsync(cid.ToByteString(), exchange.Aborted)
                ?? await peer.FindSubstituteAsync(cid.ToByteString(), exchange.Aborted)
                ?? throw ServiceErrors.NotPinned();
            await SendStoredPinAsync(exchange, pin);
        }
    }

    private async ValueTask StatusAsync(RequestContext exchange)
    {
        if (!TryRead(exchange, out Cid cid, out _, out string error)) await exchange.SendErrorAsync(400, error);
        else
        {
            var call = new Call { Status = new() { Cid = cid.ToByteString(), Local = IsLocal(exchange) } };
            CallResult result = await peer.CallAsync(call, exchange.Aborted);
            if (!result.Status.InPinset && await peer.FindSubstituteAsync(call.Status.Cid, exchange.Aborted) is { } pin)
                result = await peer.CallAsync(new Call { Status = new(call.Status) { Cid = pin.Cid } }, exchange.Aborted);
            await SendStatusAsync(exchange, result.Status);
        }
    }

    private async ValueTask RecoverAsync(RequestContext exchange)
    {
        if (!TryRead(exchange, out Cid cid, out _, out string error)) await exchange.SendErrorAsync(400, error);
        else
        {
            var call = new Call { Recover = new() { Cid = cid.ToByteString(), Local = IsLocal(exchange) } };
            CallResult result = await peer.CallAsync(call, exchange.Aborted);
            await SendStatusAsync(exchange, result.Status);
        }
    }

    private async ValueTask PinAsync(RequestContext exchange)
    {
        if (!TryRead(exchange, out Cid cid, out Model.PinOptions options, out string error)) await exchange.SendErrorAsync(400, error);
        else await PinAsync(exchange, cid, options);
    }

    private async ValueTask UnpinAsync(RequestContext exchange)
    {
        if (!TryRead(exchange, out Cid cid, out _, out string error)) await exchange.SendErrorAsync(400, error);
        else await UnpinAsync(exchange, cid);
    }

    private async ValueTask PinPathAsync(RequestContext exchange)
    {
        if (!TryReadPath(exchange, out ContentPath path, out Model.PinOptions options, out string error))
        {
            await exchange.SendErrorAsync(400, error);
            return;
        }

        if (path.Plain is { } cid)
        {
            await PinAsync(exchange, cid, options);
            return;
        }

        var request = new PinPathRequest { Path = path.Text, Options = options.ToMessage() };
        Contracts.V1.Pin pin = await peer.UnaryAsync("PinPath", o => peer.Cluster.PinPathAsync(request, o), ServiceClients.CallDeadline, exchange.Aborted);
        await SendSubmittedPinAsync(exchange, pin, options);
    }

    private async ValueTask UnpinPathAsync(RequestContext exchange)
    {
        if (!TryReadPath(exchange, out ContentPath path, out _, out string error))
        {
            await exchange.SendErrorAsync(400, error);
            return;
        }

        if (path.Plain is { } cid)
        {
            await UnpinAsync(exchange, cid);
            return;
        }

        var request = new UnpinPathRequest { Path = path.Text, Force = IsForced(exchange) };
        Contracts.V1.Pin pin = await peer.UnaryAsync("UnpinPath", o => peer.Cluster.UnpinPathAsync(request, o), ServiceClients.CallDeadline, exchange.Aborted);
        await SendStoredPinAsync(exchange, pin);
    }

    private async ValueTask PinAsync(RequestContext exchange, Cid cid, Model.PinOptions options)
    {
        var call = new Call { Pin = new() { Cid = cid.ToByteString(), Options = options.ToMessage() } };
        CallResult result = await peer.CallAsync(call, exchange.Aborted);
        await SendSubmittedPinAsync(exchange, result.Pin, options);
    }

    private static bool IsForced(RequestContext exchange) => exchange.Query.Get("force") == "true";

    private async ValueTask UnpinAsync(RequestContext exchange, Cid cid)
    {
        Contracts.V1.Pin pin = await peer.UnpinAsync(cid.ToByteString(), IsForced(exchange), exchange.Aborted);
        await SendStoredPinAsync(exchange, pin);
    }

    /// <summary>Parses the CID in the path and the options. As in v1.1.6, invalid options are rejected on all routes with a CID.</summary>
    private bool TryRead(RequestContext exchange, out Cid cid, out Model.PinOptions options, out string error)
    {
        options = Model.PinOptions.Default;
        if (!Cid.TryParse(exchange.Parameters["hash"], out cid, out error))
        {
            error = $"error decoding Cid: {error}";
            return false;
        }

        return TryReadOptions(exchange, out options, out error);
    }

    private bool TryReadPath(RequestContext exchange, out ContentPath path, out Model.PinOptions options, out string error)
    {
        options = Model.PinOptions.Default;
        if (!ContentPath.TryParse(exchange.Parameters["namespace"], exchange.Parameters["path"], out path, out error))
        {
            error = $"error parsing path: {error}";
            return false;
        }

        return TryReadOptions(exchange, out options, out error);
    }

    private bool TryReadOptions(RequestContext exchange, out Model.PinOptions options, out string error)
    {
        if (exchange.Target.Query.Length > 0) return PinOptionsQuery.TryParse(exchange.Query, GoTime.Now(peer.Time), out options, out error);
        options = Model.PinOptions.Default;
        error = "";
        return true;
    }

    private static ValueTask SendStoredPinAsync(RequestContext exchange, Contracts.V1.Pin pin)
    {
        PooledBufferWriter buffer = exchange.Scratch;
        PinJson.WriteStored(buffer, pin);
        return exchange.AnswerJsonAsync(200, buffer);
    }

    private static ValueTask SendSubmittedPinAsync(RequestContext exchange, Contracts.V1.Pin pin, Model.PinOptions options)
    {
        PooledBufferWriter buffer = exchange.Scratch;
        if (pin.Existing is { } existing)
            exchange.ReportExisting([existing]);

        // An update copies everything from the existing pin, so the response is that of a stored pin.
        if (options.PinUpdate.IsDefined && !pin.Options.PinUpdate.IsEmpty && pin.Options.PinUpdate != pin.Cid) PinJson.WriteStored(buffer, pin);
        else PinJson.WriteSubmitted(buffer, pin, options);
        return exchange.AnswerJsonAsync(200, buffer);
    }

    private static ValueTask SendStatusAsync(RequestContext exchange, Contracts.V1.GlobalPinInfo status)
    {
        PooledBufferWriter buffer = exchange.Scratch;
        PinInfoJson.Write(buffer, status);
        return exchange.AnswerJsonAsync(200, buffer);
    }
}
