using System.Buffers;
using Cluster.Contracts.V1;
using Cluster.Model;
using Google.Protobuf.Collections;
using Pin = Cluster.Contracts.V1.Pin;
using PinMode = Cluster.Contracts.V1.PinMode;
using PinType = Cluster.Contracts.V1.PinType;

namespace Cluster.Gateway.Json;

/// <summary>Writes pins directly from messages: lists contain hundreds of thousands.</summary>
public static class PinJson
{
    /// <summary>Writes a pin of the pinset. Missing metadata is <c>null</c>, missing origins are <c>[]</c>.</summary>
    public static void WriteStored(IBufferWriter<byte> output, Pin pin) => Write(output, pin, null);

    /// <summary>
    /// Writes the response to a pin request. Like v1.1.6 it repeats the request: preferred peers, the expiry as it was written, empty
    /// metadata as <c>{}</c> and missing origins as <c>null</c>.
    /// </summary>
    public static void WriteSubmitted(IBufferWriter<byte> output, Pin pin, Model.PinOptions asked) => Write(output, pin, asked);

    private static void Write(IBufferWriter<byte> output, Pin pin, Model.PinOptions? asked)
    {
        ArgumentNullException.ThrowIfNull(pin);
        Contracts.V1.PinOptions options = pin.Options ?? new();
        var json = new GoJsonWriter(output);
        json.Raw("{\"replication_factor_min\":"u8);
        json.Number(options.ReplicationFactorMin);
        json.Raw(",\"replication_factor_max\":"u8);
        json.Number(options.ReplicationFactorMax);
        json.Raw(",\"name\":"u8);
        json.String(options.Name);
        json.Raw(options.Mode == PinMode.Direct ? ",\"mode\":\"direct\",\"shard_size\":"u8 : ",\"mode\":\"recursive\",\"shard_size\":"u8);
        json.Number(options.ShardSize);
        json.Raw(",\"user_allocations\":"u8);
        json.PeerIds(asked?.UserAllocations);
        json.Raw(",\"expire_at\":"u8);
        if (asked is not null && options.ExpireAt is { } at && asked.ExpireAt.UnixSeconds == at.Seconds) json.Time(asked.ExpireAt);
        else JsonFields.LocalTime(ref json, options.ExpireAt);
        json.Raw(",\"metadata\":"u8);
        JsonFields.Metadata(ref json, options.Metadata, nullWhenEmpty: asked is null);
        json.Raw(",\"pin_update\":"u8);
        json.Cid(options.PinUpdate.Span);
        json.Raw(",\"origins\":"u8);
        if (options.Origins.Count == 0 && asked is not null) json.Null();
        else JsonFields.Addresses(ref json, options.Origins);
        json.Raw(",\"cid\":"u8);
        json.Cid(pin.Cid.Span);
        json.Raw(pin.Type switch
        {
            PinType.Data => ",\"type\":\"pin\",\"allocations\":"u8,
            PinType.Meta => ",\"type\":\"meta-pin\",\"allocations\":"u8,
            PinType.ClusterDag => ",\"type\":\"clusterdag-pin\",\"allocations\":"u8,
            PinType.Shard => ",\"type\":\"shard-pin\",\"allocations\":"u8,
            _ => ",\"type\":\"bad-type\",\"allocations\":"u8,
        });
        JsonFields.Peers(ref json, pin.Allocations);
        json.Raw(",\"max_depth\":"u8);
        json.Number(pin.MaxDepth);
        json.Raw(",\"reference\":"u8);
        json.Cid(pin.Reference.Span);
        json.Raw(",\"timestamp\":"u8);
        JsonFields.LocalTime(ref json, pin.Timestamp);
        if (pin.Owners.Count > 0)
            WriteNames(ref json, ",\"owners\":["u8, pin.Owners);
        if (pin.Remaining is { } remaining)
        {
            WriteNames(ref json, ",\"remaining\":{\"owners\":["u8, remaining.Owners);
            WriteNames(ref json, ",\"sites\":["u8, remaining.Sites);
            json.Raw((byte)'}');
        }

        json.Raw((byte)'}');
        json.Flush();
    }

    private static void WriteNames(ref GoJsonWriter json, ReadOnlySpan<byte> start, RepeatedField<string> names)
    {
        json.Raw(start);
        for (var i = 0; i < names.Count; i++)
        {
            if (i > 0)
                json.Raw((byte)',');
            json.String(names[i]);
        }

        json.Raw((byte)']');
    }
}
