using System.Text.Json;
using System.Text.Json.Serialization;
using DurableFiles;
using Ipld;

namespace Cluster.Connector.Healing;

/// <summary>A directory with a file for each suspended pin. The content of a lost entry stays protected in the MFS.</summary>
internal sealed partial class HealingJournal(string folder, ILogger logger) : IHealingJournal
{
    private const int FormatVersion = 1;

    private volatile SuspendedPin[] _pins =
        Directory.Exists(folder) ? [.. Directory.GetFiles(folder, "*.json").Select(file => Read(file, logger)).OfType<SuspendedPin>()] : [];

    public IReadOnlyList<SuspendedPin> Pins => _pins;

    public void Add(SuspendedPin pin)
    {
        var draft = Path.Combine(Directory.CreateDirectory(folder).FullName, "draft");
        var stored = new StoredPin(FormatVersion, pin.Cid.ToString(), pin.IsDirect, pin.Name);
        var json = JsonSerializer.SerializeToUtf8Bytes(stored, HealingJson.Default.StoredPin);
        AtomicFile.Write(GetFile(pin), json, new() { TemporaryPath = draft });
        _pins = [.. _pins, pin];
    }

    public void Remove(SuspendedPin pin)
    {
        File.Delete(GetFile(pin));
        _pins = [.. _pins.Where(other => other != pin)];
    }

    private static SuspendedPin? Read(string file, ILogger logger)
    {
        try
        {
            var id = Guid.ParseExact(Path.GetFileNameWithoutExtension(file), "N");
            return JsonSerializer.Deserialize(File.ReadAllBytes(file), HealingJson.Default.StoredPin) is { Version: FormatVersion } stored
                ? new SuspendedPin(Cid.Parse(stored.Cid), stored.IsDirect, stored.Name) { Id = id }
                : throw new FormatException($"its format is not version {FormatVersion}");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException or FormatException)
        {
            HealingLog.JournalNotRead(logger, file, error.Message);
            return null;
        }
    }

    private string GetFile(SuspendedPin pin) => Path.Combine(folder, $"{pin.Id:N}.json");

    private sealed record StoredPin(int Version, string Cid, bool IsDirect, string Name);

    [JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(StoredPin))]
    private sealed partial class HealingJson : JsonSerializerContext;
}
