using System.Text.Json;
using Cluster.Model.PinningService;

namespace Cluster.Model.PinLists;

/// <summary>Reads one pin of a JSON list, under the names that this program, Kubo and the pinning services give its fields.</summary>
internal sealed class JsonPin
{
    private static readonly string[] CidKeys = [.. PinListColumns.Cid, "root"];

    private readonly Dictionary<string, JsonElement> _fields = [];
    private readonly int _line;

    public JsonPin(JsonElement pin, int line)
    {
        _line = line;
        foreach (var field in pin.EnumerateObject().Where(field => field.Value.ValueKind != JsonValueKind.Null))
            _fields[PinListColumns.Normalize(field.Name)] = field.Value;
    }

    // Pinata's "metadata" holds the name, and the user's keys one level further down.
    private bool IsFromPinata => _fields.ContainsKey("ipfspinhash");

    public static bool IsCidKey(string key) => CidKeys.Contains(key);

    /// <summary>Returns the item; null for an entry that is no pin of its own, or no longer one.</summary>
    /// <param name="cid">The CID if the list has it outside of the object.</param>
    /// <exception cref="InvalidOperationException">A value has the wrong type.</exception>
    public PinListItem? ToItem(string? cid)
    {
        string[] kinds = [GetText("type"), GetText("mode")];
        if (kinds.Any(static kind => kind is "shard-pin" or "clusterdag-pin" || PinLsLine.IsIndirect(kind))
            || GetText("dateunpinned").Length > 0)
            return null;
        var link = Find(CidKeys);
        cid ??= (link?.ValueKind == JsonValueKind.Object ? GetChild(link, "/") : link)?.GetString();
        var name = Find("name") ?? GetChild(Find(IsFromPinata ? "metadata" : "pin"), "name");
        var item = PinListItem.Parse(_line, cid ?? "", name?.ValueKind == JsonValueKind.Number ? $"{name}" : name?.GetString() ?? "");
        return item with
        {
            // The root of a sharded file is listed as direct, but it stands for the whole file. Pinned so, it would keep only one block.
            IsDirect = kinds.Contains("meta-pin") ? false : kinds.Contains("direct") ? true : kinds.Contains("recursive") ? false : null,
            IsAdded = Find("size") is not null && (Find("allocations") ?? Find("hash")) is not null,
            Options = ReadOptions(),
            Owner = GetText("owner"),
        };
    }

    private static JsonElement? GetChild(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } known && known.TryGetProperty(name, out var child) ? child : null;

    private JsonElement? Find(params string[] keys) => Array.Find(keys, _fields.ContainsKey) is { } key ? _fields[key] : null;

    private string GetText(string key) => Find(key) is { ValueKind: JsonValueKind.String } value ? value.GetString()! : "";

    private ListedOptions ReadOptions()
    {
        var metadata = IsFromPinata ? GetChild(Find("metadata"), "keyvalues") : Find("keyvalues", "metadata", "meta");
        var entries = metadata is { ValueKind: JsonValueKind.Object } map ? map.EnumerateObject().ToList() : [];
        return new()
        {
            Replication = new(ReadFactor("replicationfactormin", "mincopies"), ReadFactor("replicationfactormax", "maxcopies")),
            ExpireAt = Find("expireat", "expiretime")?.GetString() is not { } text ? null
                : GoTime.TryParse(text, out var time, out _) ? time
                : throw PinListItem.CreateError(_line, "the expiry is not a time such as 2026-11-30T12:00:00Z"),

            // The cluster marks the pins of users' requests with a key of its own, which must not be written back.
            Metadata = [.. entries.Where(entry => entry.Name.Length > 0 && !MarkCodec.IsKey(entry.Name)).Select(ToEntry)],
            Origins = Find("origins") is { } origins ? [.. origins.EnumerateArray().Select(origin => origin.GetString() ?? "")] : [],
        };

        static KeyValuePair<string, string> ToEntry(JsonProperty entry) => new(entry.Name, entry.Value.ToString());
    }

    private int ReadFactor(params string[] keys) => Find(keys) is not { } value ? 0
        : value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var factor) ? factor
        : throw PinListItem.CreateError(_line, "a replication factor is not a whole number");
}
