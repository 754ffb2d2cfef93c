using System.Collections;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Gateway.Http;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Cluster.Gateway.PublicApi;

/// <summary>Parses the parts of a JSON request. Unknown fields are errors: a mistyped filter must not select everything.</summary>
internal static class JsonRequestParser
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Parses a body that holds the named field, or the whole request for "*".</summary>
    public static IMessage ParseBody(MessageDescriptor type, string field, ReadOnlySpan<byte> body)
    {
        string json;
        try
        {
            json = StrictUtf8.GetString(body).TrimStart('\uFEFF');
        }
        catch (DecoderFallbackException)
        {
            throw ApiStatus.InvalidArgument("body", "the JSON must be encoded as UTF-8");
        }

        if (string.IsNullOrWhiteSpace(json))
            return CreateEmpty(type);
        if (field.Length == 0)
            throw ApiStatus.InvalidArgument("body", "this route takes no body; put the fields into the query");
        return Parse(type, field == "*" ? json : $"{{\"{field}\":{json}}}", "body");
    }

    /// <summary>Sets the fields that a query names.</summary>
    public static void MergeQuery(IMessage request, string query)
    {
        var given = new Dictionary<string, string>();
        foreach (var pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = pair.Split('=', 2);
            if (!RequestTarget.TryDecode(parts[0], plusIsSpace: true, out var name)
                || !RequestTarget.TryDecode(parts.ElementAtOrDefault(1), plusIsSpace: true, out var value))
            {
                throw ApiStatus.InvalidArgument(parts[0], "a % must be followed by two hexadecimal digits");
            }

            SetField(request, name, value);
            var field = JsonErrorLocator.FindField(request.Descriptor, name);
            if (field is { IsRepeated: false } && !given.TryAdd(field.Name, value) && given[field.Name] != value)
                throw ApiStatus.InvalidArgument(name, "it takes one value, and was given two");
        }
    }

    /// <summary>Sets "field", "field.nested" or "map[key]" from text, or adds to a list.</summary>
    public static void SetField(IMessage message, string path, string text)
    {
        var end = path.AsSpan().IndexOfAny('.', '[');
        var (name, rest) = end < 0 ? (path, "") : (path[..end], path[end..]);
        var type = message.Descriptor;
        var field = JsonErrorLocator.FindField(type, name) ?? throw JsonErrorLocator.CreateUnknownField(type, name);
        var accessor = field.Accessor;
        switch (rest)
        {
            case ['[', .. var key, ']'] when field.IsMap:
                var entry = $"{{{Quote(key)}:{ToJson(field.MessageType.Fields[2], text)}}}";
                var parsed = (IDictionary)ParseValue(field, entry);
                foreach (var parsedKey in parsed.Keys)
                    ((IDictionary)accessor.GetValue(message))[parsedKey] = parsed[parsedKey];
                break;
            case ['.', .. var nested] when field is { FieldType: FieldType.Message, IsRepeated: false }:
                var child = accessor.GetValue(message) as IMessage ?? CreateEmpty(field.MessageType);
                SetField(child, nested, text);
                accessor.SetValue(message, child);
                break;
            case "" when field is { IsRepeated: true, IsMap: false }:
                ((IList)accessor.GetValue(message)).Add(((IList)ParseValue(field, $"[{ToJson(field, text)}]"))[0]);
                break;
            case "" when !field.IsMap:
                accessor.SetValue(message, ParseValue(field, ToJson(field, text)));
                break;
            default:
                throw ApiStatus.InvalidArgument(path, field.IsMap ? $"expected {name}[key]=value" : $"expected {name}=value");
        }
    }

    private static IMessage CreateEmpty(MessageDescriptor type) => type.Parser.ParseFrom(ByteString.Empty);

    private static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    private static string ToJson(FieldDescriptor field, string text) => field.FieldType switch
    {
        FieldType.Bool when text is "true" or "false" => text,
        FieldType.Enum when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) =>
            number.ToString(CultureInfo.InvariantCulture),
        _ => Quote(text),
    };

    private static object ParseValue(FieldDescriptor field, string json) =>
        field.Accessor.GetValue(Parse(field.ContainingType, $"{{\"{field.Name}\":{json}}}", field.Name));

    private static IMessage Parse(MessageDescriptor type, string json, string field)
    {
        try
        {
            return JsonParser.Default.Parse(json, type);
        }
        catch (Exception error) when (JsonErrorLocator.IsParserError(error))
        {
            throw JsonErrorLocator.Locate(type, json) ?? ApiStatus.InvalidArgument(field, error.Message);
        }
    }
}
