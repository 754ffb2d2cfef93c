using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>A collection first asks Kubo about its store, so its error names such a request when the IPFS daemon is down.</summary>
internal static class CollectionScenario
{
    public static async Task AdaptAsync(string file)
    {
        const string Request = "Post \"http://{{ipfsHost}}/api/v0/";
        var recorded = JsonValue.Create(Request + "repo/gc?stream-errors=true\": <any>").ToJsonString();
        var expected = JsonValue.Create("nothing was collected, because <any>: " + Request + "<any>").ToJsonString();
        var scenario = JsonNode.Parse(await File.ReadAllTextAsync(file))!.ToJsonString();
        await File.WriteAllTextAsync(file, scenario.Replace(recorded, expected, StringComparison.Ordinal));
    }
}
