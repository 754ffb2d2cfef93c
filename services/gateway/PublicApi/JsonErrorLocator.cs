using System.Text.Json;
using Cluster.Contracts;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi;

/// <summary>Finds the wrong field of JSON that protobuf's parser rejects, and says what is expected. The parser does neither.</summary>
internal static class JsonErrorLocator
{
    /// <summary>Returns the error of the first wrong field; null if none is wrong by itself.</summary>
    public static RpcException? Locate(MessageDescriptor type, string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return LocateInMessage(type, document.RootElement, "");
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return ApiStatus.InvalidArgument("body", $"it is not JSON: {error.Message}");
        }
    }

    public static bool IsParserError(Exception error) => error is IOException or FormatException or ArgumentException or OverflowException;

    public static FieldDescriptor? FindField(MessageDescriptor type, string name) =>
        type.Fields.InDeclarationOrder().FirstOrDefault(field => field.Name == name || field.JsonName == name);

    public static RpcException CreateUnknownField(MessageDescriptor type, string path) => ApiStatus.InvalidArgument(
        path,
        $"unknown field; known are: {string.Join(", ", type.Fields.InDeclarationOrder().Select(field => field.JsonName))}",
        ErrorCause.UnknownField);

    private static RpcException? LocateInMessage(MessageDescriptor type, JsonElement value, string path)
    {
        if (value.ValueKind != JsonValueKind.Object)
            return ApiStatus.InvalidArgument(path.Length > 0 ? path : "body", "expected an object");
        var prefix = path.Length > 0 ? path + "." : "";
        return value.EnumerateObject()
            .Select(member => FindField(type, member.Name) is { } field
                ? LocateInField(field, member.Value, prefix + field.Name)
                : CreateUnknownField(type, prefix + member.Name))
            .FirstOrDefault(error => error is not null);
    }

    private static RpcException? LocateInField(FieldDescriptor field, JsonElement value, string path)
    {
        try
        {
            JsonParser.Default.Parse($"{{\"{field.Name}\":{value.GetRawText()}}}", field.ContainingType);
            return null;
        }
        catch (Exception error) when (IsParserError(error))
        {
            if (field is { IsRepeated: true, IsMap: false } && value.ValueKind != JsonValueKind.Array)
                return ApiStatus.InvalidArgument(path, "expected a list");
            if (Describe(field) is { } expected)
                return ApiStatus.InvalidArgument(path, $"expected {expected}");
            return !field.IsRepeated ? LocateInMessage(field.MessageType, value, path) : value.EnumerateArray()
                .Select((item, index) => LocateInMessage(field.MessageType, item, FormattableString.Invariant($"{path}[{index}]")))
                .FirstOrDefault(found => found is not null);
        }
    }

    /// <summary>Returns the form of a field's values; null for an object with fields of its own.</summary>
    private static string? Describe(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Message when field.IsMap => $"an object whose values are {Describe(field.MessageType.Fields[2])}",
        FieldType.Message => field.MessageType.FullName switch
        {
            "google.protobuf.Duration" => "seconds such as \"90s\"",
            "google.protobuf.Timestamp" => "a time such as \"2026-11-30T12:00:00Z\"; in a query, write + as %2B",
            "google.protobuf.FieldMask" => "names of fields in camel case, separated by commas",
            _ => null,
        },
        FieldType.Enum => $"one of {string.Join(", ", field.EnumType.Values.Skip(1).Select(value => value.Name))}",
        FieldType.String => "text in quotes",
        FieldType.Bytes => "base64",
        FieldType.Bool => "true or false",
        _ => $"a number of the type {field.FieldType.ToString().ToLowerInvariant()}",
    };
}
