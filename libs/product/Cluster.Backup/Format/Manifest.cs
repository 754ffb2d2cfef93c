using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cluster.Backup;

/// <summary>The file that makes a backup exist. It is written last.</summary>
public sealed record Manifest
{
    internal const int MaxSize = 4 << 20;
    internal const int PlainVersion = 1;
    internal const int EncryptedVersion = 2;

    /// <summary>The version of the format.</summary>
    public required int Version { get; init; }

    /// <summary>One more than that of the backup before. It orders backups, which a wrong clock must not do.</summary>
    public required long Number { get; init; }

    /// <summary>The time at which the pinset was read.</summary>
    public required DateTimeOffset Time { get; init; }

    /// <summary>All pins, including those whose content was not saved.</summary>
    public required long Pins { get; init; }

    /// <summary>The other entries of the pinset, such as claims, users and sites.</summary>
    public required long Records { get; init; }

    public required long Failed { get; init; }

    public required long Pending { get; init; }

    public required long Removed { get; init; }

    /// <summary>The bytes in packs that the pins need.</summary>
    public required long Bytes { get; init; }

    /// <summary>The files with the lines of the pinset, in their order.</summary>
    public required IReadOnlyList<ListReference> Lists { get; init; }

    /// <summary>The files that name the failed, pending and removed pins, in the order of the pinset.</summary>
    public required IReadOnlyList<ListReference> Unsaved { get; init; }

    public required IReadOnlyList<SavedWebhook> Webhooks { get; init; }

    /// <summary>The ID of the saved cluster; null if the command or the peer was of an older release.</summary>
    public string? Cluster { get; init; }

    /// <summary>The number of this cluster's last backup that names no cluster; null if it has made none here.</summary>
    public long? Continues { get; init; }

    /// <summary>Whether the pinset may lack recent changes, because the contacted peer could not reach the others.</summary>
    public bool Partial { get; init; }

    /// <summary>The secret of the IPNS names in hexadecimal. Only an encrypted backup can have it.</summary>
    public string? NamesSecret { get; init; }

    /// <summary>The pins whose content was saved.</summary>
    [JsonIgnore]
    public long Saved => Pins - Failed - Pending - Removed;

    [JsonIgnore]
    public bool IsComplete => Failed == 0 && !Partial;

    internal static int GetVersion(IBackupStore store) => store.IsEncrypted ? EncryptedVersion : PlainVersion;

    /// <exception cref="FormatException">The bytes are not a manifest.</exception>
    /// <exception cref="NotSupportedException">The manifest has a later version.</exception>
    internal static Manifest Parse(byte[] bytes, int expectedVersion = PlainVersion)
    {
        try
        {
            var version = JsonSerializer.Deserialize(bytes, BackupJson.Default.ManifestVersion)?.Version;
            if (version > expectedVersion)
                throw new NotSupportedException($"has the format {version}, and this program expects the format {expectedVersion}");
            var manifest = JsonSerializer.Deserialize(bytes, BackupJson.Default.Manifest);
            return version == expectedVersion && manifest is { Number: > 0 and < long.MaxValue }
                && manifest.Lists.Concat(manifest.Unsaved).All(static list => list is { IsValid: true })
                && manifest.Webhooks.All(static webhook => webhook is not null && webhook.Types.All(static type => type is not null))
                    ? manifest
                    : throw new FormatException("it has an invalid value");
        }
        catch (JsonException error)
        {
            throw new FormatException("it is not the JSON of a manifest", error);
        }
    }

    /// <summary>Returns whether this backup has so few pins beside another that its cluster may have lost its pinset.</summary>
    internal bool IsMuchSmallerThan(Manifest other) => 2 * Saved < other.Saved;

    internal byte[] ToBytes() => [.. JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.Manifest), (byte)'\n'];

    /// <summary>Returns the ID. It ends with the start of the file's hash, so that damage is noticed.</summary>
    internal string GetId(string hash) =>
        string.Create(CultureInfo.InvariantCulture, $"{Time.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}-{hash[..8]}");
}

/// <summary>A file in <c>lists/</c>.</summary>
public sealed record ListReference(string Hash, int Size)
{
    internal string Name => FileNames.List(Hash);

    internal bool IsValid => Size is > 0 and <= ListWriter.MaxSize && FileNames.Classify(Name) == FileKind.List;
}

/// <summary>A webhook of the contacted peer, without its secret.</summary>
public sealed record SavedWebhook(string Name, string Url, IReadOnlyList<string> Types);

internal sealed record ManifestVersion(int Version);

internal sealed record UnsavedLine(string Cid, string Kind, string Reason);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(Manifest))]
[JsonSerializable(typeof(ManifestVersion))]
[JsonSerializable(typeof(LockOwner))]
[JsonSerializable(typeof(UnsavedLine))]
internal sealed partial class BackupJson : JsonSerializerContext;
