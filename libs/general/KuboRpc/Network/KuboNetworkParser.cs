using System.Text.Json;
using KuboRpc.Json;

namespace KuboRpc;

/// <summary>The result of AutoNAT, by which other nodes dial the IPFS daemon back.</summary>
/// <param name="IsPublic">Whether the node as a whole can be dialled; null until AutoNAT has a verdict.</param>
/// <param name="Reachable">The addresses that were dialled with success.</param>
/// <param name="Unreachable">The addresses that could not be dialled.</param>
public sealed record KuboReachability(bool? IsPublic, IReadOnlyList<string> Reachable, IReadOnlyList<string> Unreachable);

/// <summary>The state of Kubo's sweeping provider, which announces CIDs to the DHT.</summary>
/// <param name="IsOnline">Whether it reaches the DHT.</param>
/// <param name="WaitingCids">The CIDs that wait for their first announcement, or are being announced.</param>
/// <param name="CidsPerMinute">The speed of first announcements with the present workers; 0 if it is not known yet.</param>
/// <param name="OverdueRegions">The regions of the keyspace whose renewal is overdue.</param>
/// <param name="Regions">All regions.</param>
public sealed record KuboAnnouncements(bool IsOnline, long WaitingCids, double CidsPerMinute, long OverdueRegions, long Regions);

/// <summary>The settings that decide whether others learn of an IPFS daemon's pins.</summary>
/// <param name="HasPublicBootstrap">See <see cref="KuboTraits.HasPublicBootstrap"/>.</param>
/// <param name="SilencingSetting">The key of the setting that keeps it from announcing pins; empty if there is none.</param>
/// <param name="ConfiguredAddresses">The addresses that the operator has told it to announce.</param>
public sealed record KuboNetworkSettings(bool HasPublicBootstrap, string SilencingSetting, IReadOnlyList<string> ConfiguredAddresses)
{
    /// <summary>Whether it announces each block as it stores it, and not only those that a pin reaches.</summary>
    public bool AnnouncesEachBlock { get; init; }
}

/// <summary>Reads Kubo's reports on its network. Malformed ones cause an <see cref="InvalidKuboResponseException"/>.</summary>
internal static class KuboNetworkParser
{
    /// <summary>Reads <c>swarm/addrs/autonat</c>.</summary>
    public static KuboReachability ReadReachability(JsonElement root) => new(
        JsonFields.Text(root, "reachability") switch { "Public" => true, "Private" => false, _ => null },
        ReadAddresses(root, "reachable"),
        ReadAddresses(root, "unreachable"));

    /// <summary>Counts the nodes of <c>stats/dht</c>.</summary>
    public static int CountDhtPeers(JsonElement root) =>
        JsonFields.List(root, "Buckets").Sum(static bucket => JsonFields.List(bucket, "Peers").Count());

    /// <summary>Reads <c>provide/stat</c>. Returns null for the legacy provider, which does not report its queue.</summary>
    public static KuboAnnouncements? ReadAnnouncements(JsonElement root)
    {
        if (JsonFields.Find(root, "Sweep") is not { } sweep)
            return null;
        var perWorker = Find(sweep, "operations.past.keys_provided_per_minute") is { ValueKind: JsonValueKind.Number } number
            && number.TryGetDouble(out var rate) && double.IsFinite(rate) ? Math.Max(0, rate) : 0;
        return new(
            ReadText(sweep, "connectivity", "status") == "online",
            Count("queues", "pending_key_provides") + Count("operations.ongoing", "key_provides"),
            perWorker * Math.Max(1, Count("workers", "active_burst")),
            Count("queues", "pending_region_reprovides"),
            Count("schedule", "regions"));

        // The command is experimental. A figure that a later version renames must not read as an empty queue.
        long Count(string path, string name) => Find(sweep, path) is { } section && JsonFields.Find(section, name) is not null
            ? Math.Clamp(JsonFields.Integer(section, name), 0, long.MaxValue / 2)
            : throw new InvalidKuboResponseException($"the daemon's statistics of announcements lack {path}.{name}");
    }

    /// <summary>Reads <c>config/show</c>.</summary>
    public static KuboNetworkSettings ReadSettings(JsonElement root)
    {
        var strategy = ReadText(root, "Provide", "Strategy").Split('+');
        var silencing = Find(root, "Provide.Enabled") is { ValueKind: JsonValueKind.False } ? "Provide.Enabled"
            : strategy.Contains("mfs") && !strategy.Intersect(["pinned", "all", "roots"]).Any() ? "Provide.Strategy"
            : Find(root, "Provide.DHT.Interval")?.ToString() is "0" or "0s" ? "Provide.DHT.Interval"
            : ReadText(root, "Routing", "Type") == "none" ? "Routing.Type"
            : string.Empty;
        string[] configured = JsonFields.Find(root, "Addresses") is { } addresses
            ? [.. ReadAddresses(addresses, "Announce"), .. ReadAddresses(addresses, "AppendAnnounce")]
            : [];
        return new(KuboTraits.HasPublicBootstrap(JsonFields.Find(root, "Bootstrap")?.GetRawText() ?? string.Empty), silencing, configured)
        {
            AnnouncesEachBlock = silencing is "" or "Provide.DHT.Interval" && (strategy is [""] || strategy.Contains("all")),
        };
    }

    private static string[] ReadAddresses(JsonElement parent, string name) =>
    [
        .. JsonFields.List(parent, name).Select(static item =>
            item.ValueKind == JsonValueKind.String ? JsonFields.Text(item) : throw JsonFields.WrongKind("address", item, "a string")),
    ];

    private static string ReadText(JsonElement root, string path, string name) =>
        Find(root, path) is { } section ? JsonFields.Text(section, name) : string.Empty;

    private static JsonElement? Find(JsonElement root, string path) =>
        path.Split('.').Aggregate((JsonElement?)root, static (parent, name) => parent is { } found ? JsonFields.Find(found, name) : null);
}
