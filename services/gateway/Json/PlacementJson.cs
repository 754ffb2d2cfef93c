using System.Buffers;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Gateway.Json;

/// <summary>Writes the documents about orders and moves.</summary>
internal static class PlacementJson
{
    public static void Write(IBufferWriter<byte> output, MoveReport report)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        json.WriteBoolean("ordered", report.Ordered);
        json.WriteBoolean("settled", report.Settled);
        json.WriteNumber("queued", report.Queued);
        json.WriteNumber("fetching", report.Fetching);
        json.WriteNumber("confirming", report.Confirming);
        json.WriteNumber("releasing", report.Releasing);
        json.WriteNumber("blocked", report.Blocked);
        json.WriteNumber("bytes", report.Bytes);
        CensusJson.WriteObjects(json, "pins", report.Pins, pin =>
        {
            json.WriteString("cid", pin.Cid.ToCid().ToString());
            json.WriteString("stage", pin.Stage.ToString().ToLowerInvariant());
            WritePeers(json, "from", pin.From);
            WritePeers(json, "to", pin.To);
            json.WriteString("obstacle", pin.Obstacle);
        });
        CensusJson.WriteObjects(json, "peers", report.Peers, usage =>
        {
            json.WriteString("peer", usage.Peer.ToPeerId().ToString());
            json.WriteNumber("capacity", usage.Capacity);
            json.WriteNumber("used", usage.Used);
            json.WriteNumber("planned", usage.Planned);
        });
        json.WriteEndObject();
    }

    public static void Write(IBufferWriter<byte> output, ListOrdersResponse orders)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        CensusJson.WriteObjects(json, "orders", orders.Entries, entry =>
        {
            json.WriteString("type", entry.Order.Type.ToString().ToLowerInvariant());
            if (!entry.Order.Peer.IsEmpty)
                json.WriteString("peer", entry.Order.Peer.ToPeerId().ToString());
            if (entry.UntilUnixSeconds > 0)
                json.WriteString("until", DateTimeOffset.FromUnixTimeSeconds(entry.UntilUnixSeconds).UtcDateTime);
        });
        json.WriteEndObject();
    }

    private static void WritePeers(Utf8JsonWriter json, string name, IEnumerable<ByteString> peers)
    {
        json.WriteStartArray(name);
        foreach (var peer in peers)
            json.WriteStringValue(peer.ToPeerId().ToString());
        json.WriteEndArray();
    }
}
