using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>
/// The files of the journal, one for each entry. They are not synced, and errors are only logged: a lost entry leaves a pin behind, and
/// costs no content. Not thread-safe.
/// </summary>
internal sealed partial class UploadPinFolder(string path, ILogger logger)
{
    private const int FormatVersion = 1;

    /// <summary>Reads all entries, except damaged ones.</summary>
    public IEnumerable<UploadPin> ReadAll() =>
        Directory.Exists(path) ? Directory.GetFiles(path, "*.json").Select(Read).OfType<UploadPin>() : [];

    /// <summary>Creates or replaces the file of an entry.</summary>
    public void Write(UploadPin entry) => Change(entry, file =>
    {
        var root = entry.Root.IsDefined ? entry.Root.ToString() : "";
        var stored = new StoredPin(
            FormatVersion, entry.Pin.ToString(), root, entry.Since, entry.UploadId, entry.Pinning, entry.Name, entry.IsAbandoned);
        var draft = Path.Combine(Directory.CreateDirectory(path).FullName, "draft");
        File.WriteAllBytes(draft, JsonSerializer.SerializeToUtf8Bytes(stored, StoredJson.Default.StoredPin));
        File.Move(draft, file, overwrite: true);
    });

    /// <summary>Deletes the file of an entry.</summary>
    public void Delete(UploadPin entry) => Change(entry, File.Delete);

    private string GetFile(UploadPin entry) =>
        Path.Combine(path, Convert.ToHexStringLower(SHA256.HashData([.. entry.Pin.Bytes, .. entry.Root.Bytes])) + ".json");

    private void Change(UploadPin entry, Action<string> change)
    {
        try
        {
            change(GetFile(entry));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ConnectorLog.JournalNotWritten(logger, entry.Pin, error.Message);
        }
    }

    private UploadPin? Read(string file)
    {
        try
        {
            var stored = JsonSerializer.Deserialize(File.ReadAllBytes(file), StoredJson.Default.StoredPin);
            if (stored is not { Version: FormatVersion })
                throw new FormatException($"its format is not version {FormatVersion}");
            var entry = new UploadPin(Cid.Parse(stored.Pin), stored.Root.Length > 0 ? Cid.Parse(stored.Root) : default, stored.Since)
            {
                UploadId = stored.UploadId,
                Pinning = stored.Pinning,
                Name = stored.Name,
                IsAbandoned = stored.IsAbandoned,
            };
            return GetFile(entry) == file ? entry : throw new FormatException("its CIDs do not match its name");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException or FormatException)
        {
            ConnectorLog.JournalNotRead(logger, file, error.Message);
            return null;
        }
    }

    private sealed record StoredPin(
        int Version, string Pin, string Root, DateTimeOffset Since, string UploadId, UploadPinning Pinning, string Name, bool IsAbandoned);

    [JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(StoredPin))]
    private sealed partial class StoredJson : JsonSerializerContext;
}
