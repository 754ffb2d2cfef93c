using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Json;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Gateway.Events;

/// <summary>An event in the JSON form of CloudEvents, on one line.</summary>
/// <param name="Subject">The CID or the peer ID; empty if there is neither.</param>
/// <param name="Json">The whole event.</param>
internal sealed record CloudEventMessage(string Subject, string Json)
{
    public static CloudEventMessage FromChange(StateChange change, string epoch, DateTimeOffset time, string source)
    {
        var pin = change.Put ?? change.Removed;
        var cid = pin.Cid.ToCid().ToString();
        var data = new ArrayBufferWriter<byte>(512);
        PinJson.WriteStored(data, pin);
        var id = string.Create(CultureInfo.InvariantCulture, $"{epoch}-{change.Sequence}-{cid}");
        return Create(id, source, change.Put is null ? EventTypes.PinRemoved : EventTypes.PinAdded, cid, time, data.WrittenSpan);
    }

    public static CloudEventMessage FromEvent(Event message, string source) => Create(
        message.Id, source, message.Type, message.Cid.Length > 0 ? message.Cid : message.Peer, message.EventTime.ToDateTimeOffset(),
        Encoding.UTF8.GetBytes(ApiJson.Formatter.Format(message)));

    /// <summary>Returns the same event with only the CID as data.</summary>
    public CloudEventMessage Truncate()
    {
        var json = JsonNode.Parse(Json)!;
        json["data"] = new JsonObject { ["cid"] = Subject, ["truncated"] = true };
        return this with { Json = json.ToJsonString() };
    }

    private static CloudEventMessage Create(
        string id, string source, string type, string subject, DateTimeOffset time, ReadOnlySpan<byte> data)
    {
        var output = new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(output))
        {
            json.WriteStartObject();
            json.WriteString("specversion", "1.0");
            json.WriteString("id", id);
            json.WriteString("source", source);
            json.WriteString("type", "io.ipfscluster." + type);
            if (subject.Length > 0)
                json.WriteString("subject", subject);
            json.WriteString("time", time);
            json.WriteString("datacontenttype", "application/json");
            json.WritePropertyName("data");
            json.WriteRawValue(data.TrimEnd((byte)'\n'));
            json.WriteEndObject();
        }

        return new(subject, Encoding.UTF8.GetString(output.WrittenSpan));
    }
}
