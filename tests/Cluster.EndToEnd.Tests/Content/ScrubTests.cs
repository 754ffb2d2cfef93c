using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Two copies beside Kubo, whose block files are damaged.</summary>
[Trait("Category", "Long")]
public sealed class ScrubTests
{
    [KuboFact]
    public async Task Damage_is_found_by_scrub_recover_and_a_restart_and_is_healed()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (first, second) = (cluster.Members[0], cluster.Members[1]);
        var file = IpfsContent.CreateFile();
        var cid = await first.Ipfs.AddFileAsync(file);
        var block = await first.Ipfs.AddFileAsync(file[..262_144], "only-hash=true");
        await first.Peer.PinAsync(cid, "replication-min=2&replication-max=2");
        await UntilWholeAsync();
        var good = await File.ReadAllBytesAsync(first.Ipfs.GetBlockFile(block));

        // Without a good copy the damage is reported, and nothing is deleted.
        await File.WriteAllTextAsync(first.Ipfs.GetBlockFile(block), "rotten");
        await File.WriteAllTextAsync(second.Ipfs.GetBlockFile(block), "rotten");
        Assert.Contains($"1 damaged: block {block} does not match its hash; not healed: no ", await ScrubAsync(1, "scrub", cid));
        Assert.Equal(["pin_error", "pin_error"], (await first.Peer.StatusAsync(cid)).Values);
        Assert.Equal("rotten", await File.ReadAllTextAsync(second.Ipfs.GetBlockFile(block)));

        await File.WriteAllBytesAsync(first.Ipfs.GetBlockFile(block), good);
        await UntilWholeAsync();
        await File.WriteAllTextAsync(second.Ipfs.GetBlockFile(block), "");
        var report = JsonNode.Parse(await ScrubAsync(0, "--enc", "json", "scrub", "--peer", second.Id))!;
        Assert.Equal((second.Id, "1", "0"), ((string?)report["peer"], (string?)report["copies"], (string?)report["damaged"]));
        Assert.Equal("1", (string?)report["healed"]);
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(1), async () =>
            (await first.Peer.JsonAsync("api/v1/changes?types=pin.healed"))!.ToJsonString().Contains(second.Id) ? null : "no event");
        Assert.InRange((int)JsonNode.Parse((string)report["sizeBytes"]!)!, file.Length, file.Length + 1000);
        Assert.True(await second.Ipfs.HasFileAsync(cid, file));

        File.Delete(second.Ipfs.GetBlockFile(block));
        Assert.Equal(HttpStatusCode.OK, await PostAsync($"pins/{cid}/recover"));
        await UntilWholeAsync();

        await second.Peer.KillDaemonAsync();
        Assert.Contains("not checked", await ScrubAsync(1, "scrub", cid));
        await File.WriteAllTextAsync(second.Ipfs.GetBlockFile(block), "");
        await File.WriteAllTextAsync(second.Ipfs.GetBlockFile(cid), "");
        await second.Peer.StartDaemonAsync();
        await UntilWholeAsync();
        Assert.Equal(2, await new[] { first.Ipfs, second.Ipfs }.CountCopiesAsync(cid, file));

        Assert.Contains("does not sync its blocks", first.Peer.Log);
        Assert.Equal(HttpStatusCode.NotFound, await PostAsync($"api/v1/scrub?cid={block}"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("api/v1/scrub?cid=x"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("api/v1/scrub?peer=x"));

        Task UntilWholeAsync() => Eventually.HoldsAsync(TimeSpan.FromMinutes(2), FindMissingAsync, cluster.Logs);

        async Task<string?> FindMissingAsync() => !await second.Ipfs.HasFileAsync(cid, file) ? "the second copy is not whole"
            : (await first.Peer.StatusAsync(cid)).Values.FirstOrDefault(status => status != "pinned");

        async Task<HttpStatusCode> PostAsync(string target)
        {
            using var response = await first.Peer.Http.PostAsync(new Uri(first.Peer.Rest, target), null);
            return response.StatusCode;
        }

        async Task<string> ScrubAsync(int exitCode, params string[] arguments)
        {
            var host = $"/ip4/127.0.0.1/tcp/{first.Peer.RestPort}";
            var result = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", host, .. arguments]);
            Assert.True(result.ExitCode == exitCode, $"{result}\n{cluster.Logs()}");
            return result.Output;
        }
    }

    [KuboFact]
    public async Task A_bad_block_without_a_good_copy_ends_reads_and_marks_each_version_that_has_it()
    {
        await using var cluster = await ClusterBuilder.Peers(1)
            .WithIpfs(new() { ConfigureKubo = json => json["Datastore"]!["HashOnRead"] = true }).StartAsync();
        var (_, peer, ipfs, _) = cluster.Members[0];
        var file = IpfsContent.CreateFile();
        string[] versions = [await ipfs.AddFileAsync(file), await ipfs.AddFileAsync([.. file, 1])];
        foreach (var cid in versions)
            await peer.PinAsync(cid, "");
        await Eventually.HoldsAsync(() => HaveStatusAsync("pinned"));
        var scrub = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{peer.RestPort}", "scrub"]);
        Assert.Equal(0, scrub.ExitCode);
        await File.WriteAllTextAsync(ipfs.GetBlockFile(await ipfs.AddFileAsync(file[262_144..524_288], "only-hash=true")), "rotten");

        // A read that hangs would end in a cancellation instead.
        foreach (var url in ((string[])["", "?tar=true", "?car=true"]).Select(query => $"api/v1/content/{versions[0]}{query}"))
            await Assert.ThrowsAsync<HttpRequestException>(async () => (await peer.Http.GetAsync(url)).EnsureSuccessStatusCode());

        await Eventually.HoldsAsync(() => HaveStatusAsync("pin_error"));

        async Task<bool> HaveStatusAsync(string status) =>
            (await Task.WhenAll(versions.Select(cid => peer.StatusAsync(cid)))).All(peers => peers.Values.Single() == status);
    }

    [KuboTheory]
    [InlineData(0, false)]
    [InlineData(65536, true)]
    public async Task Health_has_a_note_only_if_a_put_could_not_heal_a_block(int keyCache, bool isLongWay)
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning()
            .WithIpfs(new() { ConfigureKubo = json => json["Datastore"]!["BlockKeyCacheSize"] = keyCache }).StartAsync();
        var (first, second) = (cluster.Members[0], cluster.Members[1]);
        var file = IpfsContent.CreateFile();
        var cid = await first.Ipfs.AddFileAsync(file);
        var block = await first.Ipfs.AddFileAsync(file[..262_144], "only-hash=true");
        await first.Peer.PinAsync(cid, "replication-min=2&replication-max=2");
        await Eventually.HoldsAsync(async () => (await first.Peer.StatusAsync(cid)).Values.Count(status => status == "pinned") == 2);
        await File.WriteAllTextAsync(second.Ipfs.GetBlockFile(block), "rotten");
        await second.Ipfs.CallAsync("diag/cmds/set-time?arg=1h");
        string[] host = ["--host", $"/ip4/127.0.0.1/tcp/{first.Peer.RestPort}"];

        var scrub = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, [.. host, "scrub", cid]);

        Assert.True(scrub.ExitCode == 0 && await second.Ipfs.HasFileAsync(cid, file) && await second.Ipfs.HasPinAsync(cid), scrub.Output);
        var commands = await second.Ipfs.CallAsync("diag/cmds");
        Assert.Contains("block/put", commands);
        Assert.Equal((isLongWay, isLongWay), (commands.Contains("pin/rm"), commands.Contains("block/rm")));
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(1), async () =>
            await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, [.. host, "health", "summary"]) is var (_, report)
            && report.Contains("peer2") && report.Contains("peer2 has had to heal the long way") == isLongWay ? null : report);
    }

    [KuboFact]
    public async Task The_metrics_and_the_overview_follow_a_scrub_within_one_pin()
    {
        const int Bytes = 20_000_000;
        await using var cluster = await ClusterBuilder.DefaultPeers().CreateAsync();
        var peer = cluster.Peer;
        peer.Variables["CLUSTER_REPLICAS_SCRUBBYTESPERSECOND"] = "200000";
        await peer.StartDaemonAsync("--stats");
        var cid = await cluster.Members[0].Ipfs.AddFileAsync(IpfsContent.CreateFile(Bytes));
        await peer.PinAsync(cid, "");
        await Eventually.HoldsAsync(async () => (await peer.StatusAsync(cid)).Values.Single() == "pinned");
        await Eventually.HoldsAsync(async () => await ReadMetricsAsync() is (0, 0));

        using var response = await peer.Http.PostAsync(new Uri(peer.Rest, "api/v1/scrub"), null);

        await Eventually.HoldsAsync(async () => await ReadMetricsAsync() is ( > Bytes / 4 and < Bytes - 500_000, > 10));
        await Eventually.HoldsAsync(async () => (await peer.JsonAsync("api/v1/overview"))!["jobs"]!.AsArray() is [{ } job]
            && (string?)job["type"] == "JOB_TYPE_SCRUB" && job["progress"] is { } progress && progress["timeLeft"] is not null
            && Parse((string)progress["remainingBytes"]!) is > 0 and var left && left < Parse((string)progress["totalBytes"]!));

        static long Parse(string number) => (long)double.Parse(number, CultureInfo.InvariantCulture);

        // A scrape leaves out a service that answers late.
        async Task<(long? Bytes, long? Seconds)> ReadMetricsAsync()
        {
            var lines = (await peer.Http.GetStringAsync(new Uri($"http://127.0.0.1:{peer.RestPort + 4}/metrics"))).Split('\n');
            return (Read("ipfscluster_scrub_remaining_bytes"), Read("ipfscluster_scrub_remaining_seconds"));

            long? Read(string name) =>
                Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal)) is { } row ? Parse(row.Split(' ')[^1]) : null;
        }
    }
}
