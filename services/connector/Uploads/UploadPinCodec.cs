using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>The stored form of a journal entry, which is a JSON object.</summary>
internal static partial class UploadPinCodec
{
    private const int FormatVersion = 1;

    /// <summary>Returns the stored form of an entry.</summary>
    public static byte[] Encode(UploadPin entry)
    {
        var root = entry.Root.IsDefined ? entry.Root.ToString() : "";
        var stored = new StoredPin(
            FormatVersion, entry.Pin.ToString(), root, entry.Since, entry.UploadId, entry.Pinning, entry.Name, entry.IsAbandoned,
            entry.Kind);
        return JsonSerializer.SerializeToUtf8Bytes(stored, StoredJson.Default.StoredPin);
    }

    /// <summary>Reads an entry.</summary>
    /// <exception cref="JsonException">The bytes are not such an object.</exception>
    /// <exception cref="FormatException">The entry has another version, or an invalid CID.</exception>
    public static UploadPin Decode(ReadOnlySpan<byte> json)
    {
        var stored = JsonSerializer.Deserialize(json, StoredJson.Default.StoredPin);
        if (stored is not { Version: FormatVersion })
            throw new FormatException($"its format is not version {FormatVersion}");
        return new UploadPin(Cid.Parse(stored.Pin), stored.Root.Length > 0 ? Cid.Parse(stored.Root) : default, stored.Since)
        {
            UploadId = stored.UploadId,
            Pinning = stored.Pinning,
            Name = stored.Name,
            IsAbandoned = stored.IsAbandoned,
            Kind = stored.Kind,
        };
    }

    private sealed record StoredPin(
        int Version, string Pin, string Root, DateTimeOffset Since, string UploadId, UploadPinning Pinning, string Name, bool IsAbandoned,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] UploadKind Kind = default);

    [JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(StoredPin))]
    private sealed partial class StoredJson : JsonSerializerContext;
}
