using System.Text.Json.Nodes;

namespace Cluster.Compatibility.Tests;

/// <summary>
/// Scenarios of the Pinning Service API with the expectations changed where this API follows the public specification and v1.1.6 does not
/// (docs/clients/pinning-service.md). Everything else is compared as recorded.
/// </summary>
internal static class PinningScenario
{
    private const string IgnoredFilter = "a filter is applied or rejected; v1.1.6 skips what it does not understand";

    // Single steps that differ, with the status that is right here and the reason.
    private static readonly Dictionary<string, (int Status, string Reason)> Steps = new()
    {
        ["DELETE /pins"] = (405, "the path exists, the method does not; v1.1.6 answers 404 here and 405 for other methods"),
        ["GET /"] = (404, "v1.1.6 redirects to the same address for ever"),
        ["GET /token"] = (405, "the path exists, the method does not"),
        ["list: name=apple&match=nonsense"] = (400, IgnoredFilter),
        ["list: status=pinned,nonsense"] = (400, IgnoredFilter),
        ["list: nonsense=x"] = (400, IgnoredFilter),
    };

    // Lists that v1.1.6 answers by rules of its own.
    private static readonly Dictionary<string, (string[] Names, string Reason)> Lists = new()
    {
        ["list: cid=bafkreicz44e,bafkreicz44e"] = (["Apple"], "the items of the parameter are unique in the specification"),
        ["list: cid=bafkreicz44e&status=failed&name=x"] = ([], "filters are combined in the specification; v1.1.6 ignores all others beside cid"),
    };

    /// <summary>Changes a scenario file in place.</summary>
    internal static async Task AdaptAsync(string file)
    {
        JsonObject scenario = JsonNode.Parse(await File.ReadAllTextAsync(file))!.AsObject();
        JsonArray steps = scenario["steps"]!.AsArray();
        var requested = new List<string>(); // CIDs, the newest request last

        // Lists are ordered here, the newest request first.
        if (scenario["compare"]?["sets"] is JsonArray sets) sets.Remove(sets.FirstOrDefault(set => (string?)set == "results"));
        for (int i = 0; i < steps.Count; i++)
        {
            JsonObject step = steps[i]!.AsObject();
            if (!((string?)step["target"] ?? (string?)scenario["target"] ?? "").StartsWith("pinning", StringComparison.Ordinal)) continue;
            foreach (string answer in (string[])["response", "correct"])
                if (step[answer] is JsonObject response) Adapt(step, response, requested);
            if (Steps.TryGetValue((string)step["name"]!, out (int Status, string Reason) other))
                step["correct"] = new JsonObject { ["status"] = other.Status, ["only"] = "status" };

            // v1.1.6 replaces the pin when a CID is requested again; here each request is one of its own, and a client removes the old one.
            if ((string?)step["request"]!["method"] == "POST" && (string?)step["response"]!["json"]?["pin"]?["cid"] is { } cid && step["fault"] is null)
            {
                bool again = requested.Remove(cid);
                requested.Add(cid);
                if (!again) continue;
                steps.Insert(i++, new JsonObject
                {
                    ["name"] = $"setup: remove the request before \"{step["name"]}\"",
                    ["target"] = (string?)step["target"] ?? (string?)scenario["target"],
                    ["compare"] = new JsonObject { ["only"] = "status" },
                    ["request"] = new JsonObject { ["method"] = "DELETE", ["path"] = $"/pins/{cid}" },
                    ["response"] = new JsonObject { ["status"] = 202 },
                });
            }
        }

        if ((int)scenario["needs"]!["peers"]! > 1)
        {
            // A pause of the machine must not make a peer seem dead.
            scenario["needs"]!["config"]!["cluster"]!["monitor_ping_interval"] = "60s";
            foreach (KeyValuePair<string, JsonNode?> informer in scenario["needs"]!["config"]!["informer"]!.AsObject()) informer.Value!["metric_ttl"] = "120s";
        }

        await File.WriteAllTextAsync(file, scenario.ToJsonString());
    }

    private static void Adapt(JsonObject step, JsonObject response, List<string> requested)
    {
        switch (response["json"])
        {
            // Reasons are codes for programs; the text of v1.1.6 stands in the details.
            case JsonObject json when json["error"] is JsonObject error:
                error["details"] = error["reason"]!.DeepClone();
                error["reason"] = (int)response["status"]! switch { 400 => "BAD_REQUEST", 401 => "UNAUTHORIZED", 404 => "NOT_FOUND", _ => "INTERNAL_SERVER_ERROR" };
                break;
            case JsonObject json when json["results"] is JsonArray results:
                AdaptList(step, json, results, requested);
                break;
            case JsonObject json when json["requestid"] is not null:
                AdaptStatus(json);
                break;
        }
    }

    private static void AdaptList(JsonObject step, JsonObject list, JsonArray results, List<string> requested)
    {
        string path = (string)step["request"]!["path"]!;
        if (results.Count > 0 && results[0] is JsonValue)
        {
            // ["<*>", "<any>"]: some items, whichever.
            if (!HasFilter(path)) list["count"] = 4;
            return;
        }

        var kept = results.Select(result => result!.AsObject()).ToList();
        if (Lists.TryGetValue((string)step["name"]!, out (string[] Names, string Reason) other))
        {
            kept = [.. kept.DistinctBy(result => (string?)result["pin"]!["name"]).Where(result => other.Names.Contains((string?)result["pin"]!["name"]))];
            list["count"] = kept.Count;
        }
        else if (!HasFilter(path))
        {
            // Without a filter only pinned items are listed. One of the recorded ones has failed.
            kept.RemoveAll(result => (string?)result["status"] == "failed");
            if ((int)list["count"]! == 5 && path != "/pins" || kept.Count < results.Count) list["count"] = 4;
        }

        foreach (JsonObject result in kept) AdaptStatus(result);
        list["results"] = new JsonArray([.. kept.OrderByDescending(result => requested.IndexOf((string)result["pin"]!["cid"]!)).Select(result => result.DeepClone())]);
    }

    private static bool HasFilter(string path)
    {
        string query = path.Contains('?', StringComparison.Ordinal) ? path[(path.IndexOf('?', StringComparison.Ordinal) + 1)..] : "";
        return query.Split('&').Select(pair => pair.Split('=', 2)).Any(pair =>
            pair[0] is "cid" or "name" or "meta" or "status" && pair.Length == 2 && pair[1] is not ("" or "{}" or "null"));
    }

    private static void AdaptStatus(JsonObject status)
    {
        // An id of its own, a time that no other request has, at least one address of an IPFS daemon, no warnings about all this.
        status["requestid"] = "<text>";
        status["created"] = "<time>";
        status["delegates"] = new JsonArray("<*>", "<multiaddr>");
        status["info"] = "<any>";
    }
}
