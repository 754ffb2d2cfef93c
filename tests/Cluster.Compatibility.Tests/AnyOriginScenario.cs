using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>Without credentials the origin <c>*</c> grants nothing, so only the health check keeps its recorded CORS headers.</summary>
internal static class AnyOriginScenario
{
    public static async Task AdaptAsync(string file)
    {
        var scenario = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        foreach (var step in scenario["steps"]!.AsArray().Where(static step => (string?)step!["request"]?["path"] != "/health"))
        {
            if (step!["response"]?["headers"] is not JsonObject headers)
                continue;
            foreach (var (name, _) in headers.Where(static header => header.Key.StartsWith("Access-Control-")).ToList())
                headers.Remove(name);
        }

        await File.WriteAllTextAsync(file, scenario.ToJsonString());
    }
}
