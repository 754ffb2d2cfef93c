using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>A collection first reads Kubo's pins, so its error names that request when the IPFS daemon is down.</summary>
internal static class CollectionScenario
{
    public static async Task AdaptAsync(string file)
    {
        const string Request = "Post \"http://{{ipfsHost}}/api/v0/";
        var recorded = JsonValue.Create(Request + "repo/gc?stream-errors=true\": <any>").ToJsonString();
        var expected = JsonValue.Create("nothing was collected, because <any>: " + Request + "pin/ls<any>").ToJsonString();
        var scenario = JsonNode.Parse(await File.ReadAllTextAsync(file))!.ToJsonString();
        await File.WriteAllTextAsync(file, scenario.Replace(recorded, expected, StringComparison.Ordinal));
    }
}
