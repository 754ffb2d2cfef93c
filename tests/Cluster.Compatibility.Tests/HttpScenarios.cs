namespace Cluster.Compatibility.Tests;

/// <summary>The recorded HTTP transcripts of the REST API and the Pinning Service API.</summary>
internal static class HttpScenarios
{
    // Steps that cannot pass, and why. Those that v1.1.6 itself cannot pass on the JS-IPFS daemon stand in js-ipfs.json, and steps
    // that record a fault of v1.1.6 are marked in the scenarios.
    private static readonly Dictionary<(string Scenario, string Step), string> Exceptions = new()
    {
        [("rest/status-filters", "cids, local")] = Allocations,
        [("rest/status-filters", "status of what is not pinned, local")] = Allocations,
        [("rest/ipfs-down", "now the daemon unpins")] = Allocations,
        [("rest3/peer-killed", "#37 list")] = "a holder that has left the peerset is listed with an error; v1.1.6 shows its pins as remote only",
        [("rest3/status", "the same, local")] = Allocations,
        [("rest/routing", "semicolon in the query")] = IgnoredFilter,
        [("rest/routing", "bad percent encoding in the query")] = IgnoredFilter,
        [("rest/status-filters", "the first of two filters counts")] = IgnoredFilter,
        [("rest/status-filters", "cids: the filter is ignored")] = IgnoredFilter,
        [("rest/status-filters", "cids: even a bad filter")] = IgnoredFilter,
        [("rest/protocol", "any Host is accepted")] = UnknownHost,
        [("rest/protocol", "absolute form")] = UnknownHost,
        [("rest/cors-default", "origin null")] = "a page of another origin is refused while the API needs no credentials",
    };

    private const string UnknownHost = "on loopback, an API without credentials refuses unknown host names";

    private const string IgnoredFilter = "a filter is applied or rejected; v1.1.6 skips it and lists too much";

    private const string Allocations = "the allocations of what is not in the pinset are an empty list, not null";

    /// <summary>The files of a kind.</summary>
    public static TheoryData<string> Of(string kind)
    {
        var files = new TheoryData<string>();
        string folder = GoldenFiles.GetPath("http", kind);
        if (!Directory.Exists(folder)) return files;
        foreach (string file in Directory.EnumerateFiles(folder, "*.json").Order(StringComparer.Ordinal)) files.Add(Path.GetFileName(file));
        return files;
    }

    /// <summary>Replays a scenario and compares every response.</summary>
    public static async Task ReplayAsync(string kind, string scenario, ITestOutputHelper output)
    {
        string recorded = GoldenFiles.GetPath("http", kind, scenario);
        string relaxed = await RelaxedTimeoutScenario.OfAsync(kind, recorded);
        int code;
        IReadOnlyList<string> lines;
        try
        {
            if (kind == "pinning") await PinningScenario.AdaptAsync(relaxed);
            else await MistakeScenario.AdaptAsync(relaxed);
            await SmallAddScenario.AdaptAsync(relaxed);
            if (scenario == "add-shard.json") await ShardScenario.AdaptAsync(relaxed);
            if (scenario is "cors-default.json" or "cors-off.json") await AnyOriginScenario.AdaptAsync(relaxed);
            if (scenario == "ipfs-down.json") await CollectionScenario.AdaptAsync(relaxed);
            if (scenario == "ipfs-down.json") await FailedAddScenario.AdaptAsync(relaxed);
            (code, lines) = await ScenarioRunner.ReplayAsync(relaxed);
        }
        finally
        {
            Directory.Delete(Path.GetDirectoryName(relaxed)!, recursive: true);
        }

        foreach (string line in lines) output.WriteLine(line);
        List<string> failing = [.. lines.Where(line => line.StartsWith("FAIL ", StringComparison.Ordinal) && !IsException(line))];
        Assert.True(failing.Count == 0, $"{failing.Count} steps differ:\n{string.Join('\n', lines)}");
        Assert.Contains(lines, line => line.Contains(" passed, ", StringComparison.Ordinal));
        if (code != 0) Assert.Contains(lines, line => line.StartsWith("FAIL ", StringComparison.Ordinal));
    }

    /// <summary>A line reads <c>FAIL  rest/pins #12 the step</c>.</summary>
    private static bool IsException(string line) =>
        Exceptions.Keys.Any(known => line.StartsWith($"FAIL  {known.Scenario} #", StringComparison.Ordinal) && line.EndsWith($" {known.Step}", StringComparison.Ordinal));
}
