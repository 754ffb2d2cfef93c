using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Unpins beside Kubo. Only the second peer has a grace.</summary>
[Trait("Category", "Long")]
public sealed class UndoTests
{
    [KuboFact]
    public async Task An_unpin_is_undone_after_a_garbage_collection_and_a_purge_is_final()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (first, second) = (cluster.Members[0], cluster.Members[1]);
        var daemons = cluster.Members.Select(member => member.Ipfs);
        await second.Peer.ConfigureAsync(json => json["replicas"]!["unpin_grace"] = "1h");
        var file = IpfsContent.CreateFile();
        var cid = await first.Ipfs.AddFileAsync(file);
        await first.Peer.PinAsync(cid, "replication-min=2&replication-max=2&name=report&meta-year=2026");
        await UntilAsync("pinned", 2);
        await RestartAsync();
        Assert.Contains("unpin it first", await RunAsync(false, "pin", "purge", cid));

        await first.Peer.UnpinAsync(cid);
        await UntilAsync("unpinned", 1);
        await RestartAsync();
        Assert.Empty(await second.Peer.LinesAsync("pins?local=true"));
        Assert.Matches($@"^{cid} \| report \| .* \| Removed: 2", await RunAsync(true, "pin", "ls", "--removed", "--since", "1h"));
        Assert.Equal($"{cid} | report | restored\nPins restored: 1", (await RunAsync(true, "pin", "restore", "--since", "1h")).Trim());
        await UntilAsync("pinned", 2);

        await first.Peer.UnpinAsync(cid);
        var pin = JsonNode.Parse(await RunAsync(true, "--enc", "json", "pin", "restore", cid))!["pin"]!;
        Assert.Equal(("2026", 2), ((string?)pin["metadata"]!["year"], pin.Allocations().Length));
        await UntilAsync("pinned", 2);

        await first.Peer.UnpinAsync(cid);
        Assert.Contains("peer2: purged", await RunAsync(true, "pin", "purge", cid));
        await UntilAsync("unpinned", 0);
        Assert.DoesNotContain(cid, await second.Peer.Http.GetStringAsync(new Uri(second.Peer.Rest, "api/v1/removedPins")));
        Assert.Contains("has no removed pin", await RunAsync(false, "pin", "restore", cid));
        Assert.Contains("give a CID", await RunAsync(false, "pin", "restore"));
        string[] invalid =
            [":restore", ":restore?maxAge=-60s", ":restore?maxAge=x", "/x:restore", $"/{cid}:restore?maxAge=60s", "/x:purge"];
        foreach (var target in invalid)
        {
            using var response = await first.Peer.Http.PostAsync(new Uri(first.Peer.Rest, $"api/v1/removedPins{target}"), null);
            Assert.Equal((target, 400), (target, (int)response.StatusCode));
        }

        async Task RestartAsync()
        {
            await second.Peer.StopDaemonAsync();
            await second.Peer.StartDaemonAsync();
            await cluster.WaitUntilCompleteAsync();
        }

        Task UntilAsync(string status, int copies) =>
            Eventually.HoldsAsync(TimeSpan.FromMinutes(2), () => FindMissingAsync(status, copies), cluster.Logs);

        async Task<string?> FindMissingAsync(string status, int copies) =>
            (await second.Peer.StatusAsync(cid)).Values.FirstOrDefault(other => other != status)
            ?? (await daemons.CountCopiesAsync(cid, file) == copies ? null : $"not {copies} copies");

        async Task<string> RunAsync(bool succeeds, params string[] arguments)
        {
            var host = $"/ip4/127.0.0.1/tcp/{first.Peer.RestPort}";
            var result = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", host, .. arguments]);
            Assert.True(result.ExitCode == 0 == succeeds, $"{result}\n{cluster.Logs()}");
            return result.Output;
        }
    }
}
