using System.Buffers;
using Cluster.Contracts.V1;
using Cluster.Gateway.Json;
using Cluster.Model;

namespace Cluster.Gateway.PinningService;

/// <summary>Objects of the Pinning Service API as JSON, with the members in v1.1.6's order.</summary>
public static class PinningServiceJson
{
    /// <summary>Writes a <c>PinResults</c> object.</summary>
    public static void Write(IBufferWriter<byte> output, PinningStatusList list)
    {
        ArgumentNullException.ThrowIfNull(list);
        var json = new GoJsonWriter(output);
        json.Raw("{\"count\":"u8);
        json.Number(list.Count);
        json.Raw(",\"results\":["u8);
        for (int i = 0; i < list.Results.Count; i++)
        {
            if (i > 0) json.Raw((byte)',');
            Write(ref json, list.Results[i]);
        }

        json.Raw("]}"u8);
        json.Flush();
    }

    /// <summary>Writes a <c>PinStatus</c> object.</summary>
    public static void Write(IBufferWriter<byte> output, PinningStatus status)
    {
        ArgumentNullException.ThrowIfNull(status);
        var json = new GoJsonWriter(output);
        Write(ref json, status);
        json.Flush();
    }

    /// <summary>Writes a <c>Failure</c> object: the reason is for programs, the details are for people.</summary>
    public static void WriteError(IBufferWriter<byte> output, int status, string message)
    {
        var json = new GoJsonWriter(output);
        json.Raw("{\"error\":{\"reason\":"u8);
        json.String(status switch
        {
            400 => "BAD_REQUEST",
            401 => "UNAUTHORIZED",
            403 => "FORBIDDEN",
            404 => "NOT_FOUND",
            409 => "INSUFFICIENT_FUNDS",
            429 => "TOO_MANY_REQUESTS",
            503 => "UNAVAILABLE",
            _ => "INTERNAL_SERVER_ERROR",
        });
        json.Raw(",\"details\":"u8);
        json.String(message);
        json.Raw("}}"u8);
        json.Flush();
    }

    private static void Write(ref GoJsonWriter json, PinningStatus status)
    {
        json.Raw("{\"requestid\":"u8);
        json.String(status.RequestId);
        json.Raw(",\"status\":"u8);
        json.String(status.State switch
        {
            PinningState.Queued => "queued",
            PinningState.Pinning => "pinning",
            PinningState.Pinned => "pinned",
            _ => "failed",
        });
        json.Raw(",\"created\":"u8);
        json.Time(JsonFields.ToGoTime(status.Created));
        json.Raw(",\"pin\":{\"cid\":"u8);
        RequestedPin pin = status.Pin;
        json.Cid(pin.Cid.Span);
        if (pin.Name.Length > 0)
        {
            json.Raw(",\"name\":"u8);
            json.String(pin.Name);
        }

        if (pin.Origins.Count > 0)
        {
            json.Raw(",\"origins\":"u8);
            JsonFields.Addresses(ref json, pin.Origins);
        }

        if (pin.Meta.Count > 0)
        {
            json.Raw(",\"meta\":"u8);
            JsonFields.Map(ref json, pin.Meta);
        }

        json.Raw("},\"delegates\":"u8);
        JsonFields.Strings(ref json, status.Delegates);
        json.Raw(",\"info\":{\"source\":\"IPFS cluster API\""u8);
        if (status.Details.Length > 0)
        {
            json.Raw(",\"status_details\":"u8);
            json.String(status.Details);
        }

        json.Raw("}}"u8);
    }
}
