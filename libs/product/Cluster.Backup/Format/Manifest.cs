using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Cluster.Backup;

/// <summary>The file that makes a backup exist. It is written last.</summary>
public sealed record Manifest
{
    internal const int MaxSize = 4 << 20;
    internal const int CurrentVersion = 1;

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

    /// <exception cref="FormatException">The bytes are not a manifest.</exception>
    /// <exception cref="NotSupportedException">The manifest has a later version.</exception>
    internal static Manifest Parse(byte[] bytes)
    {
        try
        {
            var version = JsonSerializer.Deserialize(bytes, BackupJson.Default.ManifestVersion)?.Version;
            if (version > CurrentVersion)
                throw new NotSupportedException($"has the format {version}, and this program reads only the format {CurrentVersion}");
            var manifest = JsonSerializer.Deserialize(bytes, BackupJson.Default.Manifest);
            return manifest is { Version: CurrentVersion, Number: > 0 and < long.MaxValue }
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

    internal byte[] ToBytes() => [.. JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.Manifest), (byte)'\n'];

    /// <summary>Returns the ID. It ends with the start of the file's hash, so that damage is noticed.</summary>
    internal string GetId(ReadOnlySpan<byte> bytes) =>
        string.Create(CultureInfo.InvariantCulture, $"{Time.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}-{FileNames.Hash(bytes)[..8]}");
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
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(Manifest))]
[JsonSerializable(typeof(ManifestVersion))]
[JsonSerializable(typeof(LockOwner))]
[JsonSerializable(typeof(UnsavedLine))]
internal sealed partial class BackupJson : JsonSerializerContext;
