using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>
/// v1.1.6 answers many mistakes of a client with 500, and the REST API here with 400 or 409. The message and all else are compared as
/// recorded, and so are the 500s for the faults of the cluster.
/// </summary>
internal static class MistakeScenario
{
    public static async Task AdaptAsync(string file)
    {
        // In this scenario the IPFS daemon is the cause of every error.
        if (Path.GetFileName(file) == "ipfs-down.json")
            return;
        var scenario = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        foreach (var response in scenario["steps"]!.AsArray().Select(static step => step!["response"]).OfType<JsonObject>())
        {
            if ((int?)response["status"] != 500 || (string?)response["json"]?["message"] is not { } message)
                continue;

            // A peer that cannot be reached is no mistake either.
            if (message == "failed to find any peer in table")
                continue;
            var lacksPeers = message.StartsWith("not enough peers", StringComparison.Ordinal);
            var (status, reason) = lacksPeers ? (409, "Conflict") : (400, "Bad Request");
            (response["status"], response["reason"], response["json"]!["code"]) = (status, reason, status);
        }

        await File.WriteAllTextAsync(file, scenario.ToJsonString());
    }
}
