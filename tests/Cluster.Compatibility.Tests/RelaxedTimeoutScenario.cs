using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>
/// HTTP scenarios for machines of any speed: a wait ends when what it waits for is there, however late, and what has to be seen before a
/// time runs out has more of it. What is compared stays as recorded.
/// </summary>
internal static class RelaxedTimeoutScenario
{
    /// <summary>Only to end a replay that hangs, in seconds.</summary>
    private const int Patience = 180;

    /// <summary>A copy of a scenario in a folder of its own.</summary>
    /// <param name="kind">Its folder: <c>rest</c>, <c>rest3</c>.</param>
    /// <param name="recorded">Its file.</param>
    public static async Task<string> OfAsync(string kind, string recorded)
    {
        JsonNode scenario = JsonNode.Parse(await File.ReadAllTextAsync(recorded))!;
        string name = Path.GetFileName(recorded);
        if (kind == "rest3")
        {
            // The TTL of a ping is two intervals. Where no peer is killed, a pause of the machine must not make one seem dead. Where one is
            // killed, the scenario needs valid metrics for at least five seconds, and expired ones later: three times the interval is enough
            // for both.
            bool killed = name == "peer-killed.json";
            JsonObject config = (scenario["needs"]!["config"] ??= new JsonObject()).AsObject();
            (config["cluster"] ??= new JsonObject())["monitor_ping_interval"] = killed ? "30s" : "60s";
            foreach (KeyValuePair<string, JsonNode?> informer in config["informer"] as JsonObject ?? []) informer.Value!["metric_ttl"] = killed ? "30s" : "120s";
            config["monitor"] = new JsonObject { ["pubsubmon"] = new JsonObject { ["check_interval"] = "2s" } };
        }

        // Scenarios name origins on other machines. Kubo may dial no network that differs from 127.0.0.0/8 in one of its eight bits.
        (scenario["needs"]!["ipfsConfig"] ??= new JsonObject())["Swarm"] = new JsonObject
        {
            ["AddrFilters"] = new JsonArray([.. Enumerable.Range(0, 8).Select(bit => (JsonNode)$"/ip4/{((127 >> bit) ^ 1) << bit}.0.0.0/ipcidr/{8 - bit}")]),
        };

        // Six requests need the status of a pin with missing content before it fails.
        if ((kind, name) == ("rest", "tracker-errors.json")) scenario["needs"]!["config"]!["ipfs_connector"]!["ipfshttp"]!["pin_timeout"] = "5s";
        foreach (JsonNode? step in scenario["steps"]!.AsArray())
            if (step!["waitUntil"] is { } wait) wait["seconds"] = Patience;
        AwaitAllViews(scenario["steps"]!.AsArray());
        string copy = Path.Combine(Directory.CreateTempSubdirectory("scenario-").FullName, name);
        // The recorded build did not know its commit.
        await File.WriteAllTextAsync(copy, scenario.ToJsonString().Replace("\"commit\":\"\"", "\"commit\":\"<any>\"", StringComparison.Ordinal));
        return copy;
    }

    /// <summary>
    /// Waits until all peers list each other. The scenario waits for one peer only, but compares the lists of the others too.
    /// </summary>
    private static void AwaitAllViews(JsonArray steps)
    {
        for (int i = steps.Count - 1; i >= 0; i--)
        {
            if (steps[i]!["waitUntil"] is not JsonObject wait || (string?)wait["path"] != "*.peername" || (int?)wait["count"] != 3) continue;
            foreach (string target in (string[])["rest2", "rest3"])
            {
                JsonNode view = steps[i]!.DeepClone();
                view["target"] = target;
                view["compare"] = new JsonObject { ["only"] = "status" };
                steps.Insert(i, view);
            }
        }
    }
}
