using System.Buffers;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Json;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Rest;

/// <summary>Lists, restores and purges removed pins.</summary>
internal sealed class UndoEndpoints(ServiceClients clients)
{
    public IEnumerable<Route> Routes =>
    [
        new("GET", "/removed", Permission.ReadPins, exchange => HandleAsync(exchange, ListAsync)),
        new("POST", "/removed/restore", Permission.WritePins, exchange => HandleAsync(exchange, RestoreAsync)),

        // The grace protects from those who may unpin.
        new("POST", "/removed/purge", Permission.Admin, exchange => HandleAsync(exchange, PurgeAsync)),
    ];

    private static async ValueTask HandleAsync(RequestContext exchange, Func<RequestContext, RemovedSelection, ValueTask> respond)
    {
        try
        {
            await respond(exchange, ParseSelection(exchange.Query.Get("cid"), exchange.Query.Get("since")));
        }
        catch (RpcException error) when (error.StatusCode is StatusCode.NotFound or StatusCode.InvalidArgument)
        {
            await exchange.SendErrorAsync(error.StatusCode == StatusCode.NotFound ? 404 : 400, error.Status.Detail);
        }
    }

    private static RemovedSelection ParseSelection(string cidText, string sinceText) => (cidText, sinceText) switch
    {
        ("", "") => new RemovedSelection(),
        (_, "") => Cid.TryParse(cidText, out var cid, out var error)
            ? new RemovedSelection { Cid = cid.ToByteString() }
            : throw Reject($"error decoding Cid: {error}"),
        ("", _) => Model.GoDuration.TryParse(sinceText, out var since, out var error)
            ? new RemovedSelection { SinceNanos = since.Nanoseconds }
            : throw Reject($"error decoding since: {error}"),
        _ => throw Reject("give a CID or 'since', not both"),
    };

    private static RpcException Reject(string reason) => new(new(StatusCode.InvalidArgument, reason));

    private static int WritePins(PooledBufferWriter output, RemovedPins message, List<string> failures)
    {
        var pin = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(output);
        foreach (var item in message.Items)
        {
            pin.ResetWrittenCount();
            PinJson.WriteStored(pin, item.Pin);
            json.WriteStartObject();
            json.WritePropertyName("pin");
            json.WriteRawValue(pin.WrittenSpan, skipInputValidation: true);
            json.WriteString("removed_at", item.RemovedAt.ToModel().ToStoredPrecision().ToString());
            if (item.Skipped.Length > 0)
                json.WriteString("skipped", item.Skipped);
            json.WriteEndObject();
            json.Flush();
            json.Reset();
            output.Append((byte)'\n');
        }

        return message.Items.Count;
    }

    private static void WritePeers(IBufferWriter<byte> output, PurgeResponse response)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        json.WriteStartArray("peers");
        foreach (var item in response.Items)
        {
            json.WriteStartObject();
            json.WriteString("peer", item.Peer.ToPeerId().ToString());
            json.WriteNumber("purged", item.Result.Ended);
            json.WriteString("error", item.Result.Error);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private ValueTask ListAsync(RequestContext exchange, RemovedSelection selection) =>
        NdjsonResponse.WriteAsync(exchange, clients, "ListRemoved", options => clients.Undo.ListRemoved(selection, options), WritePins);

    private ValueTask RestoreAsync(RequestContext exchange, RemovedSelection selection) =>
        NdjsonResponse.WriteAsync(exchange, clients, "Restore", options => clients.Undo.Restore(selection, options), WritePins);

    private async ValueTask PurgeAsync(RequestContext exchange, RemovedSelection selection)
    {
        var request = selection.HasCid ? new PurgeRequest { Cid = selection.Cid } : throw Reject("give the CID to purge");
        var response = await clients.UnaryAsync(
            "Purge", options => clients.Undo.PurgeAsync(request, options), ServiceClients.CallDeadline, exchange.Aborted);
        var buffer = exchange.Scratch;
        WritePeers(buffer, response);
        await exchange.AnswerJsonAsync(200, buffer);
    }
}
