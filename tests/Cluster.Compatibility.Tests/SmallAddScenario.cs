using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>v1.1.6 closes the connection after every add. Here it stays open if the request states a small length.</summary>
internal static class SmallAddScenario
{
    private const int MinLargeBytes = 256 * 1024;

    public static async Task AdaptAsync(string file)
    {
        var scenario = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        foreach (var step in scenario["steps"]!.AsArray().OfType<JsonObject>())
        {
            if (step["request"]?["multipart"]?["parts"] is not JsonArray parts || step["request"]!["chunked"] is not null)
                continue;
            if (parts.Sum(GetSize) < MinLargeBytes && step["response"] is { } response && (int?)response["status"] != 0)
                response["connection"] = "keep-alive";
        }

        await File.WriteAllTextAsync(file, scenario.ToJsonString());
    }

    private static int GetSize(JsonNode? part) =>
        (int?)part!["gen"]?["size"] ?? ((string?)part["body"])?.Length
        ?? Convert.FromBase64String((string?)part["bodyBase64"] ?? "").Length;
}
