using System.Buffers;
using System.IO.Pipelines;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Model.PinningService;
using Google.Protobuf;
using Grpc.Core;
using PinRequest = Cluster.Model.PinningService.RequestedPin;
using RequestedPin = Cluster.Contracts.V1.RequestedPin;

namespace Cluster.Gateway.PinningService;

/// <summary>Routes of the IPFS Pinning Service API (docs/clients/pinning-service.md). Requests themselves are kept by consensus.</summary>
internal sealed class PinningServiceApi(ServiceClients peer)
{
    // Enough for the 1000 metadata entries that the specification allows, and origins.
    private const int MaxBodyBytes = 1 << 20;

    private readonly PinningRequestIds ids = new(peer.Time);

    /// <summary>All routes but <c>/token</c>.</summary>
    public IEnumerable<Route> Routes =>
    [
        new("GET", "/pins", Permission.ReadOwnPins, ListAsync),
        new("POST", "/pins", Permission.WritePins, AddAsync),
        new("GET", "/pins/{requestid}", Permission.ReadOwnPins, GetAsync),
        new("POST", "/pins/{requestid}", Permission.WritePins, ReplaceAsync),
        new("DELETE", "/pins/{requestid}", Permission.WritePins, RemoveAsync),
        new("GET", "/health", Permission.Public, static x =>
        {
            x.SendEmpty(204, json: true);
            return ValueTask.CompletedTask;
        }),
    ];

    private async ValueTask ListAsync(RequestContext context)
    {
        ListPinningRequests request = PinListQuery.Parse(context.Query);
        if (request.Cids.Count == 0) await context.BeginListAsync();
        PinningStatusList list = await CallAsync(context, "List", o => peer.PinningService.ListAsync(request, o));
        PooledBufferWriter buffer = context.Scratch;
        PinningServiceJson.Write(buffer, list);
        await context.AnswerJsonAsync(200, buffer);
    }

    private async ValueTask AddAsync(RequestContext context)
    {
        var request = new AddPinningRequest { Pin = await ReadPinAsync(context), RequestId = ids.Next().ToString() };
        await RespondAsync(context, 202, await CallAsync(context, "Add", o => peer.PinningService.AddAsync(request, o)));
    }

    private async ValueTask GetAsync(RequestContext context)
    {
        var request = new GetPinningRequest { RequestId = context.Parameters["requestid"] };
        try
        {
            await RespondAsync(context, 200, await CallAsync(context, "Get", o => peer.PinningService.GetAsync(request, o)));
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            throw new RpcException(new Status(StatusCode.NotFound, "pin not found"));
        }
    }

    private async ValueTask ReplaceAsync(RequestContext context)
    {
        var request = new ReplacePinningRequest
        {
            RequestId = context.Parameters["requestid"],
            Pin = await ReadPinAsync(context),
            NewRequestId = ids.Next().ToString(),
        };
        await RespondAsync(context, 202, await CallAsync(context, "Replace", o => peer.PinningService.ReplaceAsync(request, o)));
    }

    private async ValueTask RemoveAsync(RequestContext context)
    {
        var request = new RemovePinningRequest { RequestId = context.Parameters["requestid"] };
        await CallAsync(context, "Remove", o => peer.PinningService.RemoveAsync(request, o));
        context.SendEmpty(202, json: true);
    }

    private Task<T> CallAsync<T>(RequestContext context, string name, Func<CallOptions, AsyncUnaryCall<T>> send) =>
        peer.UnaryAsync(name, send, ServiceClients.CallDeadline, context.Aborted);

    private static ValueTask RespondAsync(RequestContext context, int statusCode, PinningStatus status)
    {
        PooledBufferWriter buffer = context.Scratch;
        PinningServiceJson.Write(buffer, status);
        return context.AnswerJsonAsync(statusCode, buffer);
    }

    private static async ValueTask<RequestedPin> ReadPinAsync(RequestContext context)
    {
        context.ReserveBody(MaxBodyBytes);
        PipeReader body = context.Body;
        while (true)
        {
            ReadResult read = await body.ReadAsync(context.Aborted);
            if (read.Buffer.Length > MaxBodyBytes) throw new FormatException($"error decoding request body: it is larger than {MaxBodyBytes} bytes");
            if (!read.IsCompleted)
            {
                body.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            try
            {
                return ToMessage(PinRequest.Parse(read.Buffer.ToArray()));
            }
            catch (FormatException error)
            {
                throw new FormatException($"error decoding request body: {error.Message}", error);
            }
            finally
            {
                body.AdvanceTo(read.Buffer.End);
            }
        }
    }

    private static RequestedPin ToMessage(PinRequest pin)
    {
        var message = new RequestedPin { Cid = pin.Cid.ToByteString(), Name = pin.Name };
        foreach (Libp2p.Multiaddr origin in pin.Origins) message.Origins.Add(ByteString.CopyFrom(origin.Bytes));
        foreach ((string key, string value) in pin.Meta) message.Meta[key] = value;
        return message;
    }
}
