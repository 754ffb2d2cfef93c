using System.Text;
using System.Text.Json;
using Ipld;

namespace KuboRpc.Json;

/// <summary>Finds the links in dag-json. It builds no document, because the author of a block chooses how deeply it is nested.</summary>
internal static class DagJsonLinks
{
    /// <summary>Returns the links in the order of the text.</summary>
    /// <exception cref="InvalidKuboResponseException">The text is not JSON.</exception>
    public static List<Cid> Read(ReadOnlySpan<byte> json)
    {
        var links = new List<Cid>();
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.StartObject && FindLink(reader) is { } link)
                    links.Add(link);
            }
        }
        catch (JsonException error)
        {
            throw new InvalidKuboResponseException(JsonFields.SyntaxError(json, error), error);
        }

        return links;
    }

    /// <summary>Looks ahead from the start of an object. Kubo escapes neither the slash nor any character of a CID.</summary>
    private static Cid? FindLink(Utf8JsonReader reader)
    {
        if (!reader.Read() || reader.TokenType != JsonTokenType.PropertyName || !reader.ValueSpan.SequenceEqual("/"u8))
            return null;
        if (!reader.Read() || reader.TokenType != JsonTokenType.String)
            return null;
        var text = Encoding.UTF8.GetString(reader.ValueSpan);
        return reader.Read() && reader.TokenType == JsonTokenType.EndObject && Cid.TryParse(text, out var link, out _) ? link : null;
    }
}
