using System.Text;
using System.Text.Json;

namespace Cluster.Ctl.PinLists;

/// <summary>Parses JSON values that follow one another: CIDs, objects with "cid" and "name", and the lists that IPFS tools print.</summary>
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
            throw PinListItem.CreateError(GetLine(reader), "expected text in quotes");
        }
    }

    private int GetLine(in Utf8JsonReader reader)
    {
        _line += _json.AsSpan(_counted..(int)reader.TokenStartIndex).Count((byte)'\n');
        _counted = (int)reader.TokenStartIndex;
        return _line;
    }

    private void ReadValue(ref Utf8JsonReader reader, string? cid = null)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartArray:
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    ReadValue(ref reader);
                break;
            case JsonTokenType.StartObject:
                ReadObject(ref reader, cid);
                break;
            default:
                _items.Add(PinListItem.Parse(GetLine(reader), reader.GetString() ?? ""));
                break;
        }
    }

    private void ReadObject(ref Utf8JsonReader reader, string? cid)
    {
        var (line, name, mode, hasList) = (GetLine(reader), "", "", false);
        while (ReadProperty(ref reader) is { } property)
        {
            switch (property.Trim().ToLowerInvariant())
            {
                case "cid" when reader.TokenType == JsonTokenType.StartObject:
                    cid = JsonElement.ParseValue(ref reader).TryGetProperty("/", out var link) ? link.GetString() : null;
                    break;
                case "cid":
                    cid = reader.GetString();
                    break;
                case "name":
                    name = reader.TokenType == JsonTokenType.Number ? Encoding.UTF8.GetString(reader.ValueSpan) : reader.GetString() ?? "";
                    break;
                case "type" or "mode" when reader.TokenType == JsonTokenType.String:
                    mode = reader.GetString()!.Split(' ')[0] is ("direct" or "indirect") and var given ? given : mode;
                    break;
                case "keys" when reader.TokenType == JsonTokenType.StartObject:
                    while (ReadProperty(ref reader) is { } key)
                        ReadValue(ref reader, key);
                    hasList = true;
                    break;
                case "pin" when reader.TokenType == JsonTokenType.StartObject:
                case "pins" or "results" or "items" or "data" when cid is null && reader.TokenType == JsonTokenType.StartArray:
                    ReadValue(ref reader);
                    hasList = true;
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        if (cid is null && !hasList)
            throw PinListItem.CreateError(line, "the object has no \"cid\"");
        if (cid is not null && mode != "indirect")
            _items.Add(PinListItem.Parse(line, cid, name, mode == "direct"));
    }

    /// <summary>Moves to the value of the next property and returns its name; null at the end of the object.</summary>
    private static string? ReadProperty(ref Utf8JsonReader reader)
    {
        var name = reader.Read() && reader.TokenType == JsonTokenType.PropertyName ? reader.GetString() : null;
        return name is not null && reader.Read() ? name : null;
    }
}
