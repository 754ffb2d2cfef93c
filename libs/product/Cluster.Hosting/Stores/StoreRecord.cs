using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Model;

namespace Cluster.Hosting.Stores;

/// <summary>A directory with data that the peer has created or adopted.</summary>
/// <param name="Path">Its last known place. A place inside the configuration directory is relative to that.</param>
/// <param name="Id">The ID in its mark.</param>
public sealed record StoreEntry(string Path, string Id)
{
    /// <summary>Whether the store had data before the peer first used it.</summary>
    public bool IsAdopted { get; init; }

    /// <summary>Whether the operator has declared it replaced, so that the next start takes whatever it finds.</summary>
    public bool IsReplaced { get; init; }

    /// <summary>Whether release 2.3.0 has begun this pinset empty in place of a lost one. Only the upgrade reads it.</summary>
    public bool FollowsLoss { get; init; }
}

/// <summary>The identity of an IPFS daemon that the operator runs, and its last change.</summary>
public sealed record IpfsDaemonEntry(string Id, string? PreviousId = null, DateTimeOffset? ChangedAt = null);

/// <summary>The content of <c>stores.json</c>, which has the facts that a peer must still know when its disks are missing.</summary>
/// <param name="Version">The version of the format.</param>
/// <param name="Stores">The stores, by the names that <see cref="StoreLocation"/> gives them.</param>
public sealed partial record StoreRecord(int Version, IReadOnlyDictionary<string, StoreEntry> Stores)
{
    private const int CurrentVersion = 1;

    /// <summary>The record of a new peer, and of one that has only run with earlier releases.</summary>
    public static StoreRecord Empty { get; } = new(CurrentVersion, new Dictionary<string, StoreEntry>());

    /// <summary>Whether the APIs require credentials, even if the pinset does not say so.</summary>
    public bool IsClosed { get; init; }

    /// <summary>Whether an invited peer has yet to learn from a member whether its cluster has keys. It is closed until then.</summary>
    public bool AwaitsCluster { get; init; }

    /// <summary>Whether <c>daemon --init</c> of an earlier release has turned garbage collection on. Only the upgrade reads it.</summary>
    public bool CollectsByDefault { get; init; }

    /// <summary>The network in which the peer's own Kubo has last run; null if it has not run.</summary>
    public string? IpfsNetwork { get; init; }

    public IpfsDaemonEntry? IpfsDaemon { get; init; }

    /// <exception cref="FormatException">The content is damaged, or has a later format.</exception>
    public static StoreRecord Parse(ReadOnlySpan<byte> content)
    {
        try
        {
            var record = JsonSerializer.Deserialize(TextFileDecoder.Decode(content), RecordJson.Default.StoreRecord);
            if (record is not { Version: CurrentVersion })
                throw new FormatException($"its format is not version {CurrentVersion}");
            return record.Stores.Values.All(static entry => entry is { Id.Length: > 0, Path.Length: > 0 } && !entry.Path.Contains('\0'))
                ? record
                : throw new FormatException("a store lacks its path or its ID");
        }
        catch (JsonException error)
        {
            throw new FormatException(error.Message, error);
        }
    }

    public StoreRecord WithStore(string name, StoreEntry entry) =>
        this with { Stores = new Dictionary<string, StoreEntry>(Stores) { [name] = entry } };

    /// <summary>Returns a text that changes whenever the repository of the peer's own Kubo, or a datastore in it, is exchanged.</summary>
    public string GetRepositoryMarks() => string.Join(' ', Stores
        .Where(static store => store.Key.Split('/')[0] == StoreLocation.RepositoryName)
        .Select(static store => store.Value.Id).Order(StringComparer.Ordinal));

    /// <summary>Returns a text that changes whenever the blocks are exchanged. Kubo's list of pins usually has another datastore.</summary>
    public string GetBlockMarks() => Stores.GetValueOrDefault(StoreLocation.RepositoryName + "/blocks")?.Id ?? GetRepositoryMarks();

    public string ToJson() => JsonSerializer.Serialize(this, RecordJson.Default.StoreRecord) + "\n";

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        WriteIndented = true)]
    [JsonSerializable(typeof(StoreRecord))]
    private sealed partial class RecordJson : JsonSerializerContext;
}
