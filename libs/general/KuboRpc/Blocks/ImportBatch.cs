using System.Text.Json;

namespace KuboRpc;

/// <summary>Derives from Kubo's configuration how many bytes it collects in memory for each running import.</summary>
public static class ImportBatch
{
    /// <summary>The bytes with Kubo's default settings.</summary>
    public const long DefaultBytes = DefaultMaxSize;

    private const long DefaultMaxNodes = 128;
    private const long DefaultMaxSize = 100 << 20;
    private const long BlockBytes = 2 << 20;

    /// <summary>
    /// Returns the bytes of a batch of the largest chunks, which any client may choose. A missing or invalid value counts as
    /// Kubo's default.
    /// </summary>
    /// <param name="settings">The section <c>Import</c> of the configuration.</param>
    public static long GetBytes(JsonElement settings)
    {
        return Math.Min(Read("BatchMaxSize", DefaultMaxSize), Math.Min(Read("BatchMaxNodes", DefaultMaxNodes), int.MaxValue) * BlockBytes);

        long Read(string key, long fallback) =>
            settings.ValueKind == JsonValueKind.Object && settings.TryGetProperty(key, out var value)
            && value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) && number > 0
                ? number
                : fallback;
    }
}
