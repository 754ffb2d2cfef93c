namespace Cluster.Model.PinLists;

/// <summary>The options that a JSON list gives a pin beyond its name and mode. Null and 0 mean that the list does not name them.</summary>
public sealed record ListedOptions
{
    public static ListedOptions None { get; } = new();

    public ReplicationFactors Replication { get; init; }

    /// <summary>The time of the expiry; zero if the list says that the pin never expires.</summary>
    public GoTime? ExpireAt { get; init; }

    public IReadOnlyList<KeyValuePair<string, string>> Metadata { get; init; } = [];

    public IReadOnlyList<string> Origins { get; init; } = [];
}
