using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Model;
using DurableFiles;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Clocks;

/// <summary>
/// The file <c>clock.json</c> in the configuration directory, which the consensus service writes. Its errors are only logged, because a
/// peer without it still notices the jumps that happen while it runs.
/// </summary>
public sealed partial class ClockFile(string configurationFolder, ILogger logger)
{
    private readonly string _path = Path.Combine(configurationFolder, "clock.json");

    /// <exception cref="FormatException">The content is damaged.</exception>
    public static ClockRecord Parse(ReadOnlySpan<byte> content)
    {
        try
        {
            var record = JsonSerializer.Deserialize(TextFileDecoder.Decode(content), ClockJson.Default.ClockRecord);
            return record is { Time.Year: >= 1970, Jump.TotalDays: > -100_000 and < 100_000, Age.TotalDays: >= 0 and < 1 }
                ? record
                : throw new FormatException("its times are out of range");
        }
        catch (JsonException error)
        {
            throw new FormatException(error.Message, error);
        }
    }

    /// <summary>Returns the record of the last run; null if there is none.</summary>
    public ClockRecord? Read()
    {
        try
        {
            return File.Exists(_path) ? Parse(File.ReadAllBytes(_path)) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            Failed(logger, "read", _path, error.Message);
            return null;
        }
    }

    public void Write(ClockRecord record)
    {
        try
        {
            AtomicFile.Write(_path, JsonSerializer.SerializeToUtf8Bytes(record, ClockJson.Default.ClockRecord), new() { IsPublic = true });
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Failed(logger, "write", _path, error.Message);
        }
    }

    [LoggerMessage(9650, LogLevel.Warning, "could not {Verb} {Path}, by which a start notices a wrong clock: {Reason}")]
    private static partial void Failed(ILogger logger, string verb, string path, string reason);

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(ClockRecord))]
    private sealed partial class ClockJson : JsonSerializerContext;
}
