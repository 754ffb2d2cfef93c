using System.Collections;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>Parses the parts of a JSON request. Unknown fields are errors: a mistyped filter must not select everything.</summary>
internal static class JsonRequestParser
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Parses a body that holds the named field, or the whole request for "*", and collects the fields that it names.</summary>
    public static IMessage ParseBody(
        MessageDescriptor type, string field, ReadOnlySpan<byte> body, HashSet<string>? givenFields = null)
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
        json = field == "*" ? json : $"{{\"{field}\":{json}}}";
        var request = Parse(type, json, "body");
        if (givenFields is not null)
            CollectFields(type, json, givenFields);
        return request;
    }

    /// <summary>Sets the fields that a query names. It may repeat a value of the body, but not replace it.</summary>
    /// <param name="request">The request, with the fields of the body.</param>
    /// <param name="query">The query.</param>
    /// <param name="bodyFields">The fields that the body names, by which a given <c>false</c> or 0 differs from an absent field.</param>
    public static void MergeQuery(IMessage request, string query, IEnumerable<string>? bodyFields = null)
    {
        HashSet<string> given = [.. bodyFields ?? []];
        foreach (var pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var parts = pair.Split('=', 2);
            if (!RequestTarget.TryDecode(parts[0], plusIsSpace: true, out var name)
                || !RequestTarget.TryDecode(parts.ElementAtOrDefault(1), plusIsSpace: true, out var value))
            {
                throw ApiStatus.InvalidArgument(parts[0], "a % must be followed by two hexadecimal digits");
            }

            SetField(request, name, value, given, parent: "");
        }
    }

    /// <summary>Sets "field", "field.nested" or "map[key]" from text, or adds to a list. It replaces no other value.</summary>
    public static void SetField(IMessage message, string path, string text) => SetField(message, path, text, given: [], parent: "");

    private static void SetField(IMessage message, string path, string text, HashSet<string> given, string parent)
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
                var map = (IDictionary)accessor.GetValue(message);
                foreach (var parsedKey in parsed.Keys)
                {
                    if (map.Contains(parsedKey) && !Equals(map[parsedKey], parsed[parsedKey]))
                        throw CreateConflict(parent + path);
                    map[parsedKey] = parsed[parsedKey];
                }

                break;
            case ['.', .. var nested] when field is { FieldType: FieldType.Message, IsRepeated: false }:
                var child = accessor.GetValue(message) as IMessage ?? CreateEmpty(field.MessageType);
                SetField(child, nested, text, given, $"{parent}{field.Name}.");
                accessor.SetValue(message, child);
                break;
            case "" when field is { IsRepeated: true, IsMap: false }:
                ((IList)accessor.GetValue(message)).Add(((IList)ParseValue(field, $"[{ToJson(field, text)}]"))[0]);
                break;
            case "" when !field.IsMap:
                var (old, value) = (accessor.GetValue(message), ParseValue(field, ToJson(field, text)));
                var hasValue = !given.Add(parent + field.Name) || !Equals(old, accessor.GetValue(CreateEmpty(type)));
                if (hasValue && !Equals(old, value))
                    throw CreateConflict(parent + path);
                accessor.SetValue(message, value);
                break;
            default:
                throw ApiStatus.InvalidArgument(path, field.IsMap ? $"expected {name}[key]=value" : $"expected {name}=value");
        }
    }

    private static RpcException CreateConflict(string path) =>
        ApiStatus.InvalidArgument(path, "it takes one value, and was given two. Give it once: in the body, the query or the path");

    private static void CollectFields(MessageDescriptor type, string json, HashSet<string> fields)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            Collect(type, document.RootElement, parent: "");
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw ApiStatus.InvalidArgument("body", $"it is not JSON: {error.Message}");
        }

        void Collect(MessageDescriptor message, JsonElement value, string parent)
        {
            foreach (var member in value.EnumerateObject().Where(static member => member.Value.ValueKind != JsonValueKind.Null))
            {
                if (JsonErrorLocator.FindField(message, member.Name) is not { IsRepeated: false } field)
                    continue;
                fields.Add(parent + field.Name);
                if (field.FieldType == FieldType.Message && member.Value.ValueKind == JsonValueKind.Object)
                    Collect(field.MessageType, member.Value, $"{parent}{field.Name}.");
            }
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
