using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.Faults;

/// <summary>
/// Four peers beside Kubo get one fault after the other, the next once <c>health copies</c> passes. <c>FAULT_COUNT</c> sets their number,
/// and <c>FAULT_SEED</c> their order.
/// </summary>
[Trait("Category", "Long")]
public sealed class FaultSeriesTests(ITestOutputHelper output)
{
    [KuboFact]
    public async Task Every_acknowledged_file_has_two_whole_copies_after_fifty_faults()
    {
        var random = new Random(GetVariable("FAULT_SEED", 1));
        await using var cluster = await ClusterBuilder.Peers(4).With(ShortenIntervals).StartAsync();
        var load = new SteadyLoad(cluster.Members);
        var injector = new FaultInjector(cluster, load, random);
        await using (load)
        {
            await injector.WaitForAddsAsync();
            foreach (var fault in Draw(GetVariable("FAULT_COUNT", 50), random))
            {
                var time = Stopwatch.StartNew();
                output.WriteLine($"{DateTime.UtcNow:T} {fault}, with {load.Acknowledged.Count} files");
                var victim = await injector.InjectAsync(fault);
                await injector.WaitForAddsAsync();
                await injector.WaitUntilHealthyAsync();
                output.WriteLine($"  on {victim}: healthy after {time.Elapsed.TotalSeconds:F1} s");
            }
        }

        await cluster.SamePinsetAsync(TimeSpan.FromMinutes(2));
        await injector.WaitUntilHealthyAsync();
        output.WriteLine($"{load.Acknowledged.Count} files, {load.Collections} collections, {load.Errors.Count} failed requests");
        Assert.NotEqual(0, load.Collections);
        var pinset = (await cluster.Members[0].Peer.LinesAsync("allocations")).Select(pin => pin["cid"]!.GetValue<string>());
        Assert.Empty(load.Acknowledged.Select(file => file.Cid).Except(pinset));
        await Task.WhenAll(cluster.Members.Select(member => member.Ipfs.CallAsync("repo/gc")));
        foreach (var (cid, bytes) in load.Acknowledged)
        {
            var copies = (await Task.WhenAll(cluster.Members.Select(member => member.Ipfs.HasFileAsync(cid, bytes)))).Count(has => has);
            if (copies < 2)
                Assert.Fail($"{cid} has {copies} copies: {await cluster.Members[0].Peer.JsonAsync($"pins/{cid}")}\n{cluster.Logs()}");
        }
    }

    /// <summary>Returns rounds that each have all kinds of faults, in random order.</summary>
    private static Fault[] Draw(int count, Random random) =>
        [.. Enumerable.Range(0, count).SelectMany(_ => Enum.GetValues<Fault>().OrderBy(_ => random.Next())).Take(count)];

    private static int GetVariable(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;

    private static void ShortenIntervals(JsonObject json)
    {
        json["cluster"]!["monitor_ping_interval"] = "3s";
        json["informer"]!["disk"]!["metric_ttl"] = "8s";
        json["replicas"]!["repair_delay"] = $"{FaultInjector.RepairDelaySeconds}s";
    }
}
