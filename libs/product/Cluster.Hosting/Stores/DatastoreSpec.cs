using System.Text.Json.Nodes;

namespace Cluster.Hosting.Stores;

/// <summary>Kubo's setting <c>Datastore.Spec</c>. Its paths are absolute or relative to the repository.</summary>
public sealed class DatastoreSpec(JsonNode? spec)
{
    /// <summary>The directories of all datastores.</summary>
    public IEnumerable<string> Paths => FindStores(spec).Select(static store => store["path"]?.ToString()).OfType<string>();

    /// <summary>The datastores that keep each value in a file of its own.</summary>
    public IEnumerable<JsonObject> FlatStores => FindStores(spec).Where(IsFlat);

    /// <summary>The directory of the datastore that has the blocks; null if they are not on a disk.</summary>
    public string? BlocksPath => Blocks?["path"]?.ToString();

    /// <summary>The rule by which flatfs spreads the blocks over directories; null for another datastore.</summary>
    public string? BlocksSharding
    {
        get => Blocks?["shardFunc"]?.ToString();
        set => Blocks?["shardFunc"] = value;
    }

    /// <summary>Whether the blocks are in a database, which returns the space of deleted ones only when it compacts its files.</summary>
    public bool NeedsCompaction => Blocks is { } store && !IsFlat(store);

    private JsonObject? Blocks =>
        FindStores(FindObjects(spec).FirstOrDefault(static mount => mount["mountpoint"]?.ToString() == "/blocks") ?? spec).FirstOrDefault();

    private static bool IsFlat(JsonObject store) => store["type"]?.ToString() == "flatfs";

    private static IEnumerable<JsonObject> FindStores(JsonNode? node) =>
        FindObjects(node).Where(static store => store["type"]?.ToString() is "flatfs" or "levelds" or "pebbleds" or "badgerds");

    private static IEnumerable<JsonObject> FindObjects(JsonNode? node) => node switch
    {
        JsonObject wrapper => wrapper.SelectMany(static member => FindObjects(member.Value)).Prepend(wrapper),
        JsonArray mounts => mounts.SelectMany(FindObjects),
        _ => [],
    };
}
