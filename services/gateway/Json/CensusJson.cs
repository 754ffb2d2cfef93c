using System.Buffers;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf.Collections;

namespace Cluster.Gateway.Json;

/// <summary>Writes the documents of <c>/health/copies</c> and <c>/health/names</c>.</summary>
internal static class CensusJson
{
    public static void Write(IBufferWriter<byte> output, CountCopiesResponse summary)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        WriteCounts(json, "pins", summary.Pins, number => GetName((PinHealth)number));
        json.WriteNumber("last_copies", summary.LastCopies);
        WriteObjects(json, "peers", summary.Peers, holder =>
        {
            WritePeer(json, holder.Peer);
            json.WriteString("state", GetName(holder.Presence));
            json.WriteString("error", holder.Error);
            WriteCounts(json, "copies", holder.Copies, number => GetName((CopyState)number));
        });
        json.WriteEndObject();
    }

    public static void Write(IBufferWriter<byte> output, CountedPin pin)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        json.WriteString("cid", pin.Cid.ToCid().ToString());
        json.WriteString("name", pin.Name);
        json.WriteString("state", GetName(pin.Health));
        json.WriteNumber("good", pin.Good);
        json.WriteNumber("needed", pin.Needed);
        WriteObjects(json, "copies", pin.Holders, holder =>
        {
            WritePeer(json, holder.Peer);
            json.WriteString("state", GetName(holder.Copy.State));
            json.WriteString("error", holder.Copy.Error);
            if (holder.Copy.Size > 0)
                json.WriteNumber("size", holder.Copy.Size);
            if (holder.Copy.CheckedAt is null)
                return;
            json.WriteString("checked_at", holder.Copy.CheckedAt.ToDateTimeOffset().UtcDateTime);
            json.WriteBoolean("verified", holder.Copy.Verified);
        });
        json.WriteEndObject();
    }

    public static void Write(IBufferWriter<byte> output, ListPeerNamesResponse names)
    {
        using var json = new Utf8JsonWriter(output);
        json.WriteStartObject();
        WriteObjects(json, "peers", names.Peers, peer => WritePeer(json, peer));
        json.WriteEndObject();
    }

    private static string GetName<T>(T value)
        where T : struct, Enum => JsonNamingPolicy.SnakeCaseLower.ConvertName(value.ToString());

    private static void WritePeer(Utf8JsonWriter json, NamedPeer peer)
    {
        json.WriteString("peer", peer.Id.ToPeerId().ToString());
        json.WriteString("peername", peer.Name);
    }

    private static void WriteCounts(Utf8JsonWriter json, string name, MapField<int, long> counts, Func<int, string> getName)
    {
        json.WriteStartObject(name);
        foreach (var (number, count) in counts.OrderBy(entry => entry.Key))
            json.WriteNumber(getName(number), count);
        json.WriteEndObject();
    }

    public static void WriteObjects<T>(Utf8JsonWriter json, string name, IEnumerable<T> items, Action<T> writeMembers)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            writeMembers(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
