using System.Text.Json;
using KuboRpc.Json;

namespace KuboRpc;

/// <summary>Reads the lines of <c>pin/ls</c>: streamed <c>{"Cid","Type"}</c>, or the old form <c>{"Keys":{cid:{"Type"}}}</c>.</summary>
internal static class PinLsParser
{
    public static IEnumerable<KuboPin> Read(ReadOnlyMemory<byte> line)
    {
        try
        {
            if (TryReadStreamed(line.Span, out var pin))
                return [pin];
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // Not the common form: the slow path parses it or reports the error.
        }
        return ReadAny(line);
    }

    public static KuboPinStatus Kind(string type) => type switch
    {
        "recursive" => KuboPinStatus.Recursive,
        "direct" => KuboPinStatus.Direct,
        _ when type.StartsWith("indirect", StringComparison.Ordinal) => KuboPinStatus.Indirect,
        _ => KuboPinStatus.Unknown,
    };

    /// <summary>Parses the common form without a JSON document, because a listing has one line for each pin.</summary>
    private static bool TryReadStreamed(ReadOnlySpan<byte> line, out KuboPin pin)
    {
        pin = default;
        var reader = new Utf8JsonReader(line, new JsonReaderOptions());
        string? cid = null;
        KuboPinStatus? kind = null;
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
            return false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isCid = reader.ValueTextEquals("Cid"u8);
            var isKind = reader.ValueTextEquals("Type"u8);
            reader.Read();
            if ((isCid || isKind) && (reader.TokenType != JsonTokenType.String || reader.ValueIsEscaped))
                return false;
            if (isCid)
                cid = reader.GetString();
            else if (isKind)
                kind = reader.ValueTextEquals("recursive"u8) ? KuboPinStatus.Recursive : Kind(reader.GetString()!);
            else
                reader.Skip();
        }
        if (cid == null || kind == null)
            return false;
        pin = new KuboPin(KuboCidParser.Parse(cid), kind.Value);
        return true;
    }

    private static List<KuboPin> ReadAny(ReadOnlyMemory<byte> line)
    {
        using var document = JsonFields.Parse(line);
        var pins = new List<KuboPin>();
        if (JsonFields.Find(document.RootElement, "Keys") is { ValueKind: JsonValueKind.Object } keys)
        {
            foreach (var key in keys.EnumerateObject())
                pins.Add(new KuboPin(KuboCidParser.Parse(JsonFields.Name(key)), Kind(JsonFields.Text(key.Value, "Type"))));
        }
        else
        {
            pins.Add(new KuboPin(KuboCidParser.Parse(JsonFields.Text(document.RootElement, "Cid")), Kind(JsonFields.Text(document.RootElement, "Type"))));
        }
        return pins;
    }
}
