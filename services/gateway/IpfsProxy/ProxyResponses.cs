using System.Buffers;
using Cluster.Gateway.Http;
using Cluster.Model;
using Google.Protobuf;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>JSON documents in the form of the IPFS daemon's RPC API.</summary>
internal static class ProxyResponses
{
    public const string Json = "application/json";

    /// <summary>Sends <c>{"Message":…,"Code":0,"Type":"error"}</c>.</summary>
    public static ValueTask SendErrorAsync(RequestContext exchange, int status, string message)
    {
        PooledBufferWriter buffer = exchange.Scratch;
        WriteError(buffer, status, message);
        return exchange.SendAsync(status, Json, buffer);
    }

    /// <summary>Writes an error; clients expect the code 0 with every status.</summary>
    public static void WriteError(IBufferWriter<byte> output, int status, string message)
    {
        _ = status;
        var json = new GoJsonWriter(output);
        json.Raw("{\"Message\":"u8);
        json.String(message);
        json.Raw(",\"Code\":0,\"Type\":\"error\"}"u8);
        json.Flush();
    }

    /// <summary>Sends <c>{"Pins":[…]}</c>.</summary>
    public static ValueTask SendPinsAsync(RequestContext exchange, IEnumerable<ByteString> cids)
    {
        PooledBufferWriter buffer = exchange.Scratch;
        WritePins(buffer, cids);
        return exchange.SendAsync(200, Json, buffer);
    }

    /// <summary>Writes <c>{"Pins":[…]}</c>.</summary>
    public static void WritePins(IBufferWriter<byte> output, IEnumerable<ByteString> cids)
    {
        var json = new GoJsonWriter(output);
        json.Raw("{\"Pins\":["u8);
        bool first = true;
        foreach (ByteString cid in cids)
        {
            if (!first) json.Raw((byte)',');
            first = false;
            json.Cid(cid.Span);
        }

        json.Raw("]}"u8);
        json.Flush();
    }
}
