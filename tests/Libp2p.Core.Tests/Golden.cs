using System.Text.Json;

namespace Libp2p.Testing;

/// <summary>Reads and runs recorded cases.</summary>
internal static class Golden
{
    public static JsonElement Read(string path) => JsonElement.Parse(GoldenFiles.Text(path));

    public static byte[] Hex(this JsonElement element, string name) => Convert.FromHexString(element.GetProperty(name).GetString()!);

    public static string Hex(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(bytes);

    public static string? Text(this JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    public static IEnumerable<JsonElement> List(this JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Array ? value.EnumerateArray() : [];

    /// <summary>Runs every case, then fails once with all that went wrong: one file of cases is one test.</summary>
    public static void ForEach(IEnumerable<JsonElement> cases, Func<JsonElement, string> name, Action<JsonElement> check)
    {
        var failures = new List<string>();
        int count = 0;
        foreach (var item in cases)
        {
            count++;
            if (Xunit.Record.Exception(() => check(item)) is { } error) failures.Add($"{name(item)}: {error.Message}");
        }
        Report(failures, count);
    }

    /// <inheritdoc cref="ForEach"/>
    public static async Task ForEachAsync(IEnumerable<JsonElement> cases, Func<JsonElement, string> name, Func<JsonElement, Task> check)
    {
        var failures = new List<string>();
        int count = 0;
        foreach (var item in cases)
        {
            count++;
            if (await Xunit.Record.ExceptionAsync(() => check(item)) is { } error) failures.Add($"{name(item)}: {error.Message}");
        }
        Report(failures, count);
    }

    private static void Report(List<string> failures, int count)
    {
        if (failures.Count > 0) throw new Xunit.Sdk.XunitException($"{failures.Count} of {count} cases:\n" + string.Join("\n", failures));
        Xunit.Assert.NotEqual(0, count);
    }
}
