using System.Text.Json;

namespace Cluster.RestClient;

/// <summary>Reads members of a response. One that is missing or of another type is empty, so that versions may differ.</summary>
public static class JsonMembers
{
    public static JsonElement GetMember(this JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var member) ? member : default;

    public static string GetText(this JsonElement json, string name) =>
        json.GetMember(name) is { ValueKind: JsonValueKind.String } member ? member.GetString()! : string.Empty;

    public static long GetNumber(this JsonElement json, string name) =>
        json.GetMember(name) is { ValueKind: JsonValueKind.Number } member && member.TryGetInt64(out var number) ? number : 0;

    public static bool GetFlag(this JsonElement json, string name) => json.GetMember(name).ValueKind == JsonValueKind.True;

    public static IEnumerable<JsonElement> GetItems(this JsonElement json, string name) =>
        json.GetMember(name) is { ValueKind: JsonValueKind.Array } member ? member.EnumerateArray() : Enumerable.Empty<JsonElement>();
}
