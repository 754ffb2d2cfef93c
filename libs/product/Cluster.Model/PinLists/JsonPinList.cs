using System.Text;
using System.Text.Json;

namespace Cluster.Model.PinLists;

/// <summary>
/// Parses JSON values that follow one another. An object with a CID is a pin, whatever else it contains. Any other object must wrap a
/// list of pins, as the responses of IPFS tools and pinning services do.
/// </summary>
internal sealed class JsonPinList(string text)
{
    private readonly byte[] _json = Encoding.UTF8.GetBytes(text);
    private readonly List<PinListItem> _items = [];
    private int _line = 1;
    private int _counted;

    public List<PinListItem> Parse()
    {
        var reader = new Utf8JsonReader(_json, new JsonReaderOptions
        {
            AllowMultipleValues = true,
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
        });
        try
        {
            while (reader.Read())
                ReadValue(ref reader);
            return _items;
        }
        catch (JsonException error)
        {
            throw PinListItem.CreateError(error.LineNumber + 1 ?? _line, "invalid JSON: " + error.Message.Split(" LineNumber")[0]);
        }
        catch (InvalidOperationException)
        {
            throw PinListItem.CreateError(_line, "a value has the wrong type; a CID and a name are text in quotes");
        }
    }

    /// <summary>Looks ahead on a copy of the reader.</summary>
    private static bool HasCid(Utf8JsonReader reader)
    {
        while (ReadProperty(ref reader) is { } property)
        {
            if (JsonPin.IsCidKey(PinListColumns.Normalize(property)) && reader.TokenType != JsonTokenType.Null)
                return true;
            reader.Skip();
        }

        return false;
    }

    /// <summary>Moves to the value of the next property and returns its name; null at the end of the object.</summary>
    private static string? ReadProperty(ref Utf8JsonReader reader)
    {
        var name = reader.Read() && reader.TokenType == JsonTokenType.PropertyName ? reader.GetString() : null;
        return name is not null && reader.Read() ? name : null;
    }

    private void ReadValue(ref Utf8JsonReader reader, string? cid = null)
    {
        _line += _json.AsSpan(_counted..(int)reader.TokenStartIndex).Count((byte)'\n');
        _counted = (int)reader.TokenStartIndex;
        switch (reader.TokenType)
        {
            case JsonTokenType.StartArray:
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    ReadValue(ref reader);
                break;
            case JsonTokenType.StartObject when cid is not null || HasCid(reader):
                using (var pin = JsonDocument.ParseValue(ref reader))
                {
                    if (new JsonPin(pin.RootElement, _line).ToItem(cid) is { } item)
                        _items.Add(item);
                }

                break;
            case JsonTokenType.StartObject:
                ReadWrapper(ref reader);
                break;
            default:
                _items.Add(PinListItem.Parse(_line, reader.GetString() ?? ""));
                break;
        }
    }

    private void ReadWrapper(ref Utf8JsonReader reader)
    {
        var (line, hasList) = (_line, false);
        while (ReadProperty(ref reader) is { } property)
        {
            switch (PinListColumns.Normalize(property))
            {
                case "keys" when reader.TokenType == JsonTokenType.StartObject:
                    while (ReadProperty(ref reader) is { } key)
                        ReadValue(ref reader, key);
                    hasList = true;
                    break;
                case "pin" or "pins" or "results" or "items" or "data" or "rows" or "files" or "value"
                    when reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject:
                    ReadValue(ref reader);
                    hasList = true;
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        if (!hasList)
            throw PinListItem.CreateError(line, "the object has no \"cid\"");
    }
}
